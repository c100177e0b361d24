// The description of a saga's steps, as replay::describe_saga() writes it, and what every part of the debugger says of it.

import {element} from './dom.js';

/**
 * @typedef {object} Saga
 * @property {string} saga_id
 * @property {string[]} sagas the names of its parts
 * @property {string} key
 * @property {string} state at its last step
 * @property {string} trace_id
 * @property {string} trace_url
 * @property {boolean} revealed whether it has state and the content of step records
 * @property {string} [summary] only in the offline page
 * @property {string[]} notes
 * @property {Step[]} steps
 */

/**
 * @typedef {object} Step
 * @property {string} id
 * @property {string} name participant.Step
 * @property {string} participant
 * @property {string} step
 * @property {string} key
 * @property {'done' | 'silent' | 'failing' | 'stuck' | 'discarded' | 'notice'} status
 * @property {string} error while it fails
 * @property {string} at when its last attempt began
 * @property {?number} waiting_us
 * @property {?number} running_us
 * @property {string} ends the saga's state, if this step ends it
 * @property {string} cancels the reason, if this step is why the saga was cancelled
 * @property {{kind: string, type: string, step: ?string, payload: ?object, edited: boolean}} trigger
 * @property {SagaEvent[]} events
 * @property {?Effect[]} effects null without a step record
 * @property {boolean} truncated
 * @property {Attempt[]} attempts those that failed
 * @property {{text: string, event: SagaEvent}[]} notices
 * @property {?State} state
 * @property {?{verdict: string, differs: boolean, differences: string[], notes: string[]}} rerun
 */

/** @typedef {{id: string, type: string, stream: string, version: number, recorded_at: string, payload: object}} SagaEvent */
/** @typedef {{kind: string, call: string, parameters: string[], result: string, rows: (?string)[][], error: string}} Effect */
/** @typedef {{number: number, at: string, running_us: ?number, error: ?string, effects: ?Effect[]}} Attempt */
/** @typedef {{path: string, before: ?string, after: ?string}} StateField */
/** @typedef {{before: number, after: number, fields: StateField[], note: string, unavailable?: string, from_rerun: boolean}} State */

/** @type {Intl.DateTimeFormatOptions} */
const timeParts = {hour: '2-digit', minute: '2-digit', second: '2-digit', fractionalSecondDigits: 3, hourCycle: 'h23'};
const timeFormat = new Intl.DateTimeFormat(undefined, timeParts);
const dayFormat = new Intl.DateTimeFormat(undefined, {year: 'numeric', month: 'short', day: 'numeric', timeZoneName: 'short'});

/** @param {string} at */
export const dayOf = (at) => dayFormat.format(new Date(at));
/** @param {string} at */
export const timeOf = (at) => element('time', {datetime: at, title: at}, timeFormat.format(new Date(at)));
/** @param {string} type */
export const typeName = (type) => type.slice(type.lastIndexOf('.') + 1);
/** @param {Step} step */
export const fails = (step) => step.status === 'stuck' || step.status === 'failing';
/** @param {Saga} saga */
export const titleOf = (saga) => (saga.sagas[0] || 'Saga') + ' ' + (saga.key || saga.saga_id);

/**
 * The sentences about what a saga waits for or why it has ended, with their times in the reader's zone.
 * @param {string} [text]
 */
export function summaryOf(text) {
  const local = (/** @type {string} */ at) => new Date(at).toLocaleString(undefined, {dateStyle: 'medium', timeStyle: 'long', hourCycle: 'h23'});
  return text && element('p', {class: 'summary'}, text.replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, local));
}

/** @param {number} micros */
export function elapsed(micros) {
  /** @type {[number, string][]} */
  const units = [[864e8, 'd'], [36e8, 'h'], [6e7, 'min'], [1e6, 's'], [1e3, 'ms']];
  const [size, unit] = units.find(([one]) => micros >= one) || [1, 'µs'];
  return (micros / size).toFixed(size > 1 && micros < 100 * size ? 1 : 0) + ' ' + unit;
}

/** @param {Step} step */
export function timesOf({waiting_us: waiting, running_us: running}) {
  return [waiting !== null && element('span', {class: 'waited'}, 'waited ' + elapsed(waiting)),
          running !== null && element('span', {class: 'ran'}, 'ran ' + elapsed(running))];
}

/** @param {Step} step */
export function marksOf({status, attempts, rerun}) {
  const mark = (/** @type {string} */ look, /** @type {string} */ text) => element('span', {class: 'mark ' + look}, text);
  const failed = attempts.at(-1)?.number;
  return [status === 'stuck' ? mark('stuck', '✖ stuck') : status === 'failing' ? mark('stuck', '✖ failing') :
          status === 'discarded' ? mark('cancelled', '∅ discarded') : failed ? mark('compensating', '↻ ' + failed + ' failed') : null,
          rerun?.differs ? mark('compensating differs', '≠ rerun') : null];
}

/**
 * The saga's id and its trace, which links to the trace viewer if one is configured.
 * @param {Pick<Saga, 'saga_id' | 'trace_id' | 'trace_url'>} saga
 */
export function identity({saga_id: id, trace_id: trace, trace_url: href}) {
  const traceId = element('code', {}, trace);
  return element('p', {class: 'identity soft'}, element('span', {}, 'Saga ', element('code', {class: 'saga-id'}, id)),
      trace ? element('span', {}, 'Trace ', /^https?:\/\//.test(href)
          ? element('a', {href, target: '_blank', rel: 'noopener noreferrer'}, traceId) : traceId) : null);
}
