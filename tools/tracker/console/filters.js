// The filters of the list: what they are called, and their fields. The address holds them, so that a list can be sent.

import {button, choice, element, field} from './dom.js';
import {latest} from './health.js';
import {classes, known, states} from './words.js';

const names = ['saga', 'step', 'key', 'id', 'older_than', 'class', 'error', 'newest', 'from', 'to'];

export function filterOf(parameters) {
  const filter = {state: parameters.getAll('state')};
  for (const name of names) filter[name] = parameters.get(name) || '';
  return filter;
}

/**
 * @param {Object<string, string|string[]>} filter
 * @returns {string} the heading of the folded filters, with those that are set
 */
export function filterText(filter) {
  const set = Object.entries(filter).filter(([name, value]) => name !== 'newest' && value.length > 0);
  return 'Filters' + set.map(([name, value], index) => (index === 0 ? ': ' : ', ') + name.replace('_', ' ') + ' ' + [value].flat().join(' or ')).join('');
}

const untilQuiet = 350;

function text(label, filter, name, changed, attributes) {
  let timer = 0;
  const later = (event) => {
    clearTimeout(timer);
    timer = setTimeout(() => changed({...filter(), [name]: event.target.value.trim()}), untilQuiet);
  };
  return field(label, element('input', {type: 'text', name, value: filter()[name], autocomplete: 'off', spellcheck: 'false', oninput: later, ...attributes}));
}

/**
 * Shows local time, and stores UTC so that a shared link means the same everywhere.
 * @param {string} label
 * @param {string} name
 * @param {string} value
 * @param {(value: string) => void} changed
 */
function timeField(label, name, value, changed) {
  const time = new Date(value);
  const local = isNaN(time) ? '' : new Date(time - time.getTimezoneOffset() * 60000).toISOString().slice(0, 16);
  return field(label, element('input', {type: 'datetime-local', name, value: local, max: '9999-12-31T23:59',
                                        onchange: ({target}) => changed(target.value && new Date(target.value).toISOString())}));
}

function stateBoxes(filter, changed) {
  return element('fieldset', {}, element('legend', {}, 'State'), states.map((state) =>
      element('label', {class: 'tick'}, element('input', {type: 'checkbox', name: 'state', value: state, checked: filter().state.includes(state), onchange: (event) => {
        const others = filter().state.filter((one) => one !== state);
        changed({...filter(), state: event.target.checked ? [...others, state] : others});
      }}), state)));
}

/** `filter()` gives what holds now, `changed(filter)` takes what the reader wants. */
export function filterForm(filter, changed) {
  const overview = latest() || {sagas: {}, waiting: []};
  const pick = (name) => (value) => changed({...filter(), [name]: value});
  const sagas = [...new Set([...Object.keys(overview.sagas).filter(known), filter().saga])].filter(Boolean);
  const steps = [...new Set([...overview.waiting.map(({step}) => step), filter().step])].filter(Boolean).sort();
  return element('form', {class: 'filters', 'aria-label': 'Filters', onsubmit: (event) => event.preventDefault()},
      stateBoxes(filter, changed),
      choice('Saga', [['', 'every'], ...sagas.map((saga) => [saga, saga])], filter().saga, pick('saga')),
      choice('Waits for', [['', 'anything'], ...steps.map((step) => [step, step])], filter().step, pick('step')),
      text('Key begins with', filter, 'key', changed),
      text('Saga id begins with', filter, 'id', changed),
      text('Older than', filter, 'older_than', changed, {placeholder: '15m', size: 6}),
      timeField('Started from', 'from', filter().from, pick('from')),
      timeField('Started before', 'to', filter().to, pick('to')),
      choice('Cause', [['', 'any'], ...classes.map((one) => [one, one])], filter().class, pick('class')),
      text('Error contains', filter, 'error', changed),
      choice('Order', [['', 'oldest first'], ['1', 'newest first']], filter().newest, pick('newest')),
      button('Clear', () => changed(null)));
}
