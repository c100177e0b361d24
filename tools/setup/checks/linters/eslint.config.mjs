import {createRequire} from 'node:module';

const load = createRequire(new URL('../../../../build/node/tools/setup/checks/linters/', import.meta.url));
const globals = load('globals');

export default [
  load('@eslint/js').configs.recommended,
  {rules: {eqeqeq: 'error', 'no-var': 'error', 'prefer-const': 'error'}},
  {files: ['**/*.js'], languageOptions: {globals: globals.browser}},
  {files: ['**/*.mjs'], languageOptions: {globals: globals.node}},
];
