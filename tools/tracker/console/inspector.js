// Everything that is known of one step.

import {button, element} from './dom.js';
import {dayOf, elapsed, fails, marksOf, timeOf, timesOf, typeName} from './steps.js';

/** @typedef {import('./steps.js').Step} Step */
/** @typedef {import('./steps.js').Effect} Effect */

const openEvents = 3;
/** @type {Record<string, string>} */
const effectKinds = {hold: 'Hold', timer: 'Timer', sql: 'SQL', call: 'Call'};

/** @param {string} text */
const aside = (text) => element('p', {class: 'soft'}, text);
/** @param {unknown} value */
const payload = (value) => element('pre', {class: 'json', tabindex: '0'}, JSON.stringify(value, null, 2));

/**
 * @param {string} name its class
 * @param {string} title
 * @param {...unknown} children
 */
const part = (name, title, ...children) => element('section', {class: name, 'data-key': name}, element('h3', {}, title), children);

/** @param {import('./steps.js').StateField} field */
function stateRow({path, before, after}) {
  const changed = before !== after;
  const cell = (/** @type {?string} */ value, /** @type {string} */ tag) =>
      element('td', {}, value === null ? element('span', {class: 'soft'}, '–') : changed ? element(tag, {}, value) : value);
  const sign = !changed ? '' : before === null ? '+' : after === null ? '−' : '~';
  const breakable = path.split(/(?=\.)/).map((name, index) => [index > 0 && element('wbr', {}), name]);
  return element('tr', {class: changed && 'changed'},
      element('th', {scope: 'row'}, element('span', {class: 'sign'}, sign), breakable), cell(before, 'del'), cell(after, 'ins'));
}

/** @param {Step} step */
function statePart({state, participant}) {
  if (!state) return null;
  if (state.unavailable) return part('state', 'State', element('p', {class: 'warn'}, 'The state is not available: ' + state.unavailable + '.'));
  const changed = state.fields.filter((field) => field.before !== field.after);
  const fields = [...changed, ...state.fields.filter((field) => field.before === field.after)];
  const headings = ['Field', 'Before (version ' + state.before + ')', 'After (version ' + state.after + ')'];
  return part('state', 'State',
      fields.length === 0 ? aside('The state is empty.') : element('div', {class: 'wide', role: 'region', 'aria-label': 'State', tabindex: '0'},
          element('table', {}, element('thead', {}, element('tr', {}, headings.map((text) => element('th', {scope: 'col'}, text)))),
                  element('tbody', {}, fields.map(stateRow)))),
      aside((changed.length === 0 && !state.note ? 'Unchanged. ' : '') + 'Computed by the apply() of ' + participant +
            (state.from_rerun ? ' in the rerun. ' : '. ') + state.note));
}

/** @param {Effect[]} effects */
function effectList(effects) {
  return element('ol', {class: 'effects'}, effects.map(({kind, call, parameters, result, rows, error}) =>
      element('li', {class: kind + (error ? ' threw' : '')}, element('span', {class: 'kind'}, effectKinds[kind]), element('div', {},
          element('code', {}, call), result ? element('span', {class: 'result'}, ' → ', element('code', {}, result)) : null,
          parameters.length > 0 && element('div', {}, element('code', {}, parameters.map((value, index) => '$' + (index + 1) + ' = ' + value).join(', '))),
          rows.length > 0 && element('pre', {class: 'json', tabindex: '0'}, rows.map((row) => row.map((cell) => cell ?? 'NULL').join(' | ')).join('\n')),
          error ? element('div', {class: 'error'}, '✖ ' + error) : null))));
}

/** @param {Step} step */
function effectsPart({effects, truncated, status}) {
  if (effects === null && status !== 'done') return null;
  return part('calls', 'Holds, timers, SQL and outside calls',
      effects === null ? aside('There is no step record: it has expired, or could not be fetched from this source.') :
      effects.length === 0 ? aside('None.') : effectList(effects),
      truncated && aside('Later effects exceeded the size of a step record.'));
}

/** @param {Step} step */
function attemptsPart({attempts, error: masked}) {
  const last = attempts.at(-1);
  if (!last) return null;
  return part('attempts', last.number === 1 ? '1 failed attempt' : last.number + ' failed attempts',
      last.error === null && masked ? element('p', {class: 'error'}, masked) : null,
      last.number > attempts.length && aside('The first and the last ' + attempts.length / 2 + ' are shown.'),
      [...attempts].reverse().map(({number, at, running_us: running, error, effects}) =>
          element('details', {'data-key': number + (error === null ? '' : '+'), open: number === last.number && error !== null},
              element('summary', {}, '#' + number + ' at ', timeOf(at), running !== null && ', ran ' + elapsed(running),
                      error !== null && element('span', {class: 'error'}, error)),
              effects === null ? aside(error === null ? 'Its details are hidden.' : 'Its effects are unknown.') :
              effects.length === 0 ? aside('It had no effects.') : effectList(effects))));
}

/** @param {Step} step */
function rerunPart({rerun}) {
  if (!rerun) return null;
  const line = (/** @type {string} */ text) =>
      element('div', {}, element(text.startsWith('-') ? 'del' : text.startsWith('+') ? 'ins' : 'span', {}, text));
  return part('rerun', 'Rerun: ' + rerun.verdict,
      rerun.differences.length > 0 && [element('div', {class: 'json'}, rerun.differences.map(line)), aside('− recorded, + rerun')],
      rerun.notes.map(aside));
}

/**
 * @param {Step} step
 * @param {(id: string) => void} goTo
 */
function triggerPart({trigger}, goTo) {
  const cause = trigger.step;
  const name = typeName(trigger.type);
  return part('trigger', 'Trigger',
      element('p', {}, trigger.kind === 'timer' ? 'A timer' + (name && ', armed with ') : trigger.kind === 'command' ? 'Command ' : name ? '' : 'An event that is not recorded here',
              element('b', {}, name), trigger.edited && ', edited by an operator', ' ', cause && button('Go to its step', () => goTo(cause), {class: 'small'})),
      trigger.payload && payload(trigger.payload));
}

/** @param {Step} step */
function eventsPart({events}) {
  return part('events', 'Events emitted', events.length === 0 ? aside('None.') : events.map((event, index) =>
      element('details', {'data-key': event.id, open: index < openEvents},
          element('summary', {title: event.stream + ', ' + event.id}, element('b', {}, typeName(event.type)), ' version ' + event.version),
          payload(event.payload))));
}

/**
 * @param {Step} step
 * @param {?Element} locked what stands in the place of state and records, if they are hidden
 * @param {(id: string) => void} goTo
 * @returns {Element}
 */
export function inspect(step, locked, goTo) {
  const failures = [attemptsPart(step), step.notices.length > 0 && part('notices', 'Supervision',
      step.notices.map(({text, event}) => element('p', {}, timeOf(event.recorded_at), ' ', text)))];
  return element('article', {'data-key': step.id},
      element('h2', {}, step.name, ' ', marksOf(step)),
      element('p', {class: 'times'}, element('span', {}, timeOf(step.at), ', ', dayOf(step.at)), timesOf(step),
              step.key ? element('span', {}, 'key ', element('code', {}, step.key)) : null),
      locked, step.rerun?.differs && rerunPart(step), fails(step) && failures[0],
      step.status !== 'notice' && [statePart(step), !locked && effectsPart(step),
                                   element('div', {class: 'pair', 'data-key': 'pair'}, triggerPart(step, goTo), eventsPart(step))],
      !fails(step) && failures[0], failures[1], !step.rerun?.differs && rerunPart(step));
}
