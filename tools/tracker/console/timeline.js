// The debugger's list of steps. It is drawn once for a description, because a saga may have thousands.

import {element} from './dom.js';
import {dayOf, marksOf, timeOf, timesOf, typeName} from './steps.js';

/** @typedef {import('./steps.js').Step} Step */

/** @param {Step} step */
function outcomeOf({events, status, error, notices}) {
  if (events.length === 0) return status === 'silent' ? 'no event' : error || notices.at(-1)?.text || 'no result';
  const names = events.slice(0, 3).map((event) => typeName(event.type)).join(', ');
  return '→ ' + names + (events.length > 3 ? ' and ' + (events.length - 3) + ' more' : '');
}

/**
 * @param {Step} step
 * @param {number} longest the time of the slowest step, which fills the bar
 */
function timeBar(step, longest) {
  return element('span', {class: 'bar', 'aria-hidden': 'true'}, [step.waiting_us, step.running_us].map((micros, index) => {
    const part = element('span', {class: index === 0 ? 'waited' : 'ran'});
    part.style.width = micros ? `max(2px, ${100 * micros / longest}%)` : '0';
    return part;
  }));
}

/**
 * @param {Step[]} steps
 * @returns {HTMLElement[]} one option for each step
 */
export function timelineRows(steps) {
  const longest = steps.reduce((most, step) => Math.max(most, (step.waiting_us || 0) + (step.running_us || 0)), 1);
  const days = steps.map((step) => dayOf(step.at));
  return steps.map((step, index) =>
      element('li', {role: 'option', id: 'step-' + index, 'data-step': step.name, 'aria-selected': 'false'},
          days[index] !== days[index - 1] && element('div', {class: 'day'}, days[index]),
          element('div', {class: 'line'}, element('b', {}, step.name), timeOf(step.at)),
          element('div', {class: 'line'}, element('span', {class: 'outcome'}, outcomeOf(step)), marksOf(step)),
          element('div', {class: 'line times'}, timesOf(step), timeBar(step, longest))));
}
