// Under `quadrille dev`: the link that carries the token, and a form for each command of the contracts.

import {get, query, request} from './api.js';
import {element, field} from './dom.js';
import {setToken, token} from './token.js';
import {sagaHref} from './words.js';

/** @typedef {{type?: string | string[], enum?: string[], $ref?: string, properties?: Record<string, Schema>}} Schema */
/** @typedef {{operationId: string, responses: object, requestBody: {content: Record<string, {schema: Schema}>}}} Operation */
/** @typedef {{paths: Record<string, {post?: Operation}>, components: {schemas: Record<string, Schema>}}} OpenApi */

/**
 * Removes a token from the address, and keeps it only if `quadrille dev` accepts it.
 * @returns {Promise<boolean>} whether this tab may send commands
 */
export async function enterDev() {
  const [page, search] = location.hash.split('?');
  const linked = new URLSearchParams(search).get('token');
  if (linked !== null) history.replaceState(null, '', page);
  if (!linked && !token()) return false;
  const caller = await fetch('api/me', {headers: {Authorization: 'Bearer ' + (linked || token())}, redirect: 'error'})
      .then((response) => response.json()).catch(() => ({}));
  if (caller.dev && linked) setToken(linked);
  return caller.dev === true;
}

/**
 * @param {string} name
 * @param {Schema} schema
 * @returns {{node: HTMLElement, member: () => string[]}} its member of the body, as text that keeps all digits
 */
function inputOf(name, schema) {
  const types = [schema.type].flat();
  const isNumber = types.includes('integer') || types.includes('number');
  const isQuoted = isNumber || types.includes('string');  // Protobuf reads numbers from strings too
  const choices = types.includes('boolean') ? ['true', 'false'] : schema.enum;
  const control = choices ? element('select', {name}, ['', ...choices].map((value) => element('option', {value}, value))) :
      isQuoted ? element('input', {name, placeholder: isNumber ? 'number' : null, autocomplete: 'off'}) :
      element('textarea', {name, placeholder: types.includes('array') ? 'JSON array' : 'JSON object'});
  return {node: field(name, control),
          member: () => (control.value ? [JSON.stringify(name) + ':' + (isQuoted ? JSON.stringify(control.value) : control.value)] : [])};
}

/** @param {string} id */
async function openSaga(id) {
  const page = location.hash;
  for (let tries = 0; tries < 100 && (await get('api/sagas' + query({id}))).sagas.length === 0; ++tries)
    await new Promise((done) => { setTimeout(done, 100); });
  if (location.hash === page) location.hash = sagaHref(id);
}

/**
 * @param {string} participant
 * @param {string} path
 * @param {string} step
 * @param {Schema} command
 */
function commandForm(participant, path, step, command) {
  const inputs = Object.entries(command.properties || {}).map(([name, schema]) => inputOf(name, schema));
  const result = element('p', {role: 'status'});
  let key = crypto.randomUUID();  // a second click or a resend after an error is the same request
  const onsubmit = async (/** @type {Event} */ event) => {
    event.preventDefault();
    try {
      const response = await request('api/commands' + query({participant, path}), {
        method: 'POST', headers: {'Content-Type': 'application/json', 'Idempotency-Key': key},
        body: '{' + inputs.flatMap((input) => input.member()).join(',') + '}',
      });
      Object.assign(result, {className: 'good', textContent: 'Accepted.'});
      if (response.status === 201) await openSaga((await response.json()).saga_id);
    } catch (error) {
      Object.assign(result, {className: 'bad', textContent: /** @type {Error} */ (error).message});
    }
  };
  return element('form', {class: 'card command', onsubmit, oninput: () => { key = crypto.randomUUID(); }},
      element('h2', {}, participant + '.' + step), element('p', {class: 'soft'}, 'POST ' + path),
      element('div', {}, inputs.map((input) => input.node), element('button', {type: 'submit', class: 'first'}, 'Send')), result);
}

export function commandView() {
  const [title, forms] = ['Start a saga', element('div', {})];
  return {
    title,
    /** @param {HTMLElement} root */
    async mount(root) {
      root.replaceChildren(element('h1', {}, title), forms);
      /** @type {Record<string, {openapi: OpenApi}>} */
      const services = await get('api/commands').catch(() => ({}));
      for (const [participant, {openapi}] of Object.entries(services)) {
        for (const [path, {post}] of Object.entries(openapi.paths)) {
          const type = post?.requestBody.content['application/json'].schema.$ref?.split('/').pop();  // a webhook has none
          if (post && type) forms.append(commandForm(participant, path, post.operationId, openapi.components.schemas[type]));
        }
      }
      if (!forms.firstChild) forms.append(element('p', {class: 'soft'}, 'No running participant has a command route.'));
    },
    refresh() { /* what the user has typed stays */ },
    unmount() { forms.remove(); },
  };
}
