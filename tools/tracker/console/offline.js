// Starts the debugger in the file that `quadrille replay --format html` writes.

import {SagaDebugger} from './debugger.js';
import {element} from './dom.js';
import {fails, identity, summaryOf, titleOf} from './steps.js';

/** @type {import('./steps.js').Saga} */
const saga = JSON.parse(document.getElementById('saga')?.textContent || '');
const template = /** @type {HTMLTemplateElement} */ (document.getElementById('diagrams'));
const drawings = [...document.importNode(template.content, true).children];
const reruns = saga.steps.filter((step) => step.rerun);
const different = reruns.filter((step) => step.rerun?.differs);

/** @param {import('./steps.js').Step} step */
const stepLink = (step) => element('a', {href: '#?step=' + encodeURIComponent(step.id)}, step.name);

const view = new SagaDebugger(() => element('p', {class: 'locked'},
    'State and step records are personal data. To include them, write this page with ', element('code', {}, '--personal'), '.'));
document.title = titleOf(saga);
document.getElementById('main')?.replaceChildren(view.root);
view.showHead([
  element('div', {class: 'title'}, element('h1', {}, titleOf(saga)),
          element('span', {class: 'mark ' + saga.state.toLowerCase()}, saga.state), identity(saga)),
  summaryOf(saga.summary),
  saga.steps.filter(fails).slice(0, 3).map((step) => element('p', {class: 'bad'}, stepLink(step), ' is ' + step.status + (step.error && ': ' + step.error))),
  reruns.length > 0 && element('p', {class: different.length > 0 ? 'warn' : 'soft'},
      'The rerun differs in ' + different.length + ' of ' + reruns.length + ' steps',
      different.slice(0, 5).map((step, index) => [index === 0 ? ': ' : ', ', stepLink(step)]), different.length > 5 ? ' and more.' : '.'),
]);
view.show(saga);
view.showDiagrams(drawings.length > 0 ? drawings :
    [element('p', {class: 'warn'}, 'No diagram. Writing this page needs the saga’s contracts, and the package graphviz.')], []);
