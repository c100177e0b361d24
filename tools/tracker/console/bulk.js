// Retries or cancels the selected sagas, or else those of a filtered list. Only the sagas shown in the dry run are affected.
import {act} from './act.js';
import {Refused, get, post, query} from './api.js';
import {button, element, table} from './dom.js';
import {plural} from './words.js';

/** @typedef {{saga_id: string, key: string, reason: string, requests: object[]}} PlannedSaga */

const maxSagas = 1000;

/**
 * Reads pages until the plan is full. Sagas to which the action does not apply take no place in it.
 * @param {string} action
 * @param {object} filter
 */
async function dryRun(action, filter) {
  /** @type {PlannedSaga[]} */
  const all = [];
  let after = '';
  let room = maxSagas;
  do {
    const page = await get('api/plan' + query({...filter, act: action, limit: String(maxSagas), after}));
    all.push(...page.sagas);
    after = page.next;
    room = maxSagas - all.filter((saga) => saga.requests.length > 0).length;
  } while (after && room > 0 && all.length < 10 * maxSagas);
  return {planned: all.filter((saga) => saga.requests.length > 0).slice(0, maxSagas),
          skipped: all.filter((saga) => saga.requests.length === 0), more: after !== '' || room < 0};
}

/**
 * @param {string} action
 * @param {string[]} ids
 */
async function dryRunOf(action, ids) {
  /** @type {PlannedSaga[]} */
  const all = [];
  for (const id of new Set(ids)) {
    const {sagas} = await get('api/plan' + query({id, act: action}));
    all.push(...sagas.filter((/** @type {PlannedSaga} */ saga) => saga.saga_id === id));  // the filter matches prefixes
  }
  return {planned: all.filter((saga) => saga.requests.length > 0), skipped: all.filter((saga) => saga.requests.length === 0), more: false};
}

/**
 * @param {PlannedSaga[]} planned
 * @param {object} signature who and why
 * @returns {Promise<{done: number, failures: string[][]}>}
 */
async function apply(planned, signature) {
  const failures = [];
  let done = 0;
  for (const saga of planned) {
    try {
      for (const request of saga.requests) await post('api/acts', {...request, ...signature});
      ++done;
    } catch (error) {
      failures.push([saga.key, error instanceof Error ? error.message : String(error)]);
      // 404 and 409 mean that this saga has moved on. Any other error would repeat for the rest.
      if (!(error instanceof Refused && [404, 409].includes(error.status))) break;
    }
  }
  return {done, failures};
}

/**
 * @param {string} verb
 * @param {object} filter
 * @param {string[]} selected saga ids, which take the place of the filter
 * @returns {Promise<(string|Element)[]>} the result to display
 */
async function run(verb, filter, selected) {
  const action = verb.toLowerCase();
  const {planned, skipped, more} = await (selected.length > 0 ? dryRunOf(action, selected) : dryRun(action, filter));
  const what = `Dry run: ${planned.length} to ${verb.toLowerCase()}, ${skipped.length} skipped.` +
      (more ? ' More sagas match; narrow the filter or repeat this afterwards.' : '');
  if (planned.length === 0) return [what, skipped.length > 0 ? ' First reason: ' + skipped[0].reason : ''];
  const rows = [...planned.map(({key, reason}) => [key, reason]), ...skipped.slice(0, 100).map(({key, reason}) => [key, 'Skipped: ' + reason])];
  const result = await act({title: verb + ' ' + plural(planned.length, 'saga', 'sagas'), what, body: {},
                            more: [{node: table('Dry run', ['Key', 'Effect'], rows), take: () => {}}],
                            submit: (/** @type {object} */ signature) => apply(planned, signature)});
  if (!result) return [];
  return [`${verb}: applied to ${result.done} of ${planned.length}.`,
          result.failures.length > 0 ? table('Failures', ['Key', 'Error'], result.failures) : ''];
}

/**
 * @param {() => object} filter returns the list's current filter
 * @param {{selected: Map<string, any>, clearSelection: () => void}} rows
 * @returns {{root: Element, update: () => void}} `update` follows a change of the selection
 */
export function bulkActions(filter, rows) {
  const status = element('div', {role: 'status'});
  const start = async (/** @type {string} */ verb) => {
    const selected = [...rows.selected.values()].map((row) => row.saga_id);
    status.replaceChildren(...await run(verb, filter(), selected).catch((error) => [error.message]));
  };
  const verbs = ['Retry', 'Cancel'];
  const buttons = verbs.map((verb) => button('', () => start(verb), {class: 'small'}));
  const clear = button('Select none', () => rows.clearSelection(), {class: 'small'});
  const update = () => {
    const {size} = rows.selected;
    verbs.forEach((verb, index) => { buttons[index].textContent = verb + (size > 0 ? ` ${size} selected…` : ' matching…'); });
    clear.hidden = size === 0;
  };
  update();
  return {root: element('div', {class: 'bulk buttons'}, buttons, clear, status), update};
}
