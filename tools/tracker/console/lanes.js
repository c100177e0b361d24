// One time axis with a row for each participant, on which steps that race lie above each other.

import {element} from './dom.js';
import {elapsed, fails} from './steps.js';

/** @typedef {import('./steps.js').Step} Step */

const maxPauses = 6;

/** @param {string} at RFC 3339 */
const microsOf = (at) => Date.parse(at) * 1000 + Number((/\.\d{3}(\d{1,3})/.exec(at)?.[1] || '').padEnd(3, '0'));

/**
 * A linear scale, except that the longest pauses are cut short. A timeout would otherwise leave one pixel to the rest.
 * A pause still gets more room than any shorter wait.
 * @param {number[]} moments in microseconds
 * @returns {{percent: (time: number) => number, pauses: {from: number, length: number}[], first: number, last: number}}
 */
export function timeScale(moments) {
  const times = [...moments].sort((one, other) => one - other);
  const [first, last] = [times[0], times[times.length - 1]];
  const gaps = times.slice(1).map((time, index) => ({from: times[index], length: time - times[index]}))
      .sort((one, other) => other.length - one.length);
  let [count, kept, rest] = [0, last - first, last - first];
  for (const [index, {length}] of gaps.slice(0, maxPauses).entries()) {
    rest -= length;
    if (length >= 1e6 && rest > 0 && length > 3 * rest) [count, kept] = [index + 1, rest];
  }
  const pauses = gaps.slice(0, count);
  const base = Math.max(kept / 5, gaps[count]?.length || 0);
  const room = (/** @type {number} */ length) => base * (1 + Math.log10(length / base) / 4);
  const shortened = (/** @type {number} */ time) => pauses.reduce(
      (place, {from, length}) => place - Math.max(0, Math.min(1, (time - from) / length)) * (length - room(length)), time - first);
  return {percent: (time) => Math.max(0, 100 * shortened(time) / (shortened(last) || 1)), pauses, first, last};
}

/**
 * @param {Step[]} steps
 * @param {(index: number) => void} choose
 * @returns {{rows: HTMLElement[], marks: HTMLElement[]}} one mark for each step
 */
export function lanes(steps, choose) {
  if (steps.length === 0) return {rows: [], marks: []};
  const starts = steps.map((step) => microsOf(step.at));
  const earlier = steps.map((step) => step.attempts.filter((attempt) => attempt.at && attempt.at !== step.at));
  const ends = steps.map((step, index) => Math.max(starts[index],
      earlier[index].reduce((end, attempt) => end - (attempt.running_us || 0), starts[index] + (step.running_us || 0))));
  const {percent, pauses, first, last} = timeScale([...starts, ...ends]);
  const span = (/** @type {number} */ from, /** @type {number} */ to, /** @type {object} */ attributes, text = '') => {
    const node = element('span', attributes, text);
    node.style.left = percent(from) + '%';
    node.style.width = percent(to) - percent(from) + '%';
    return node;
  };
  const marks = steps.map((step, index) => span(starts[index], ends[index], {
    class: 'run ' + (fails(step) ? 'fails' : step.status), 'data-run': step.name,
    title: step.name + ', after ' + elapsed(starts[index] - first), onclick: () => choose(index),
  }));
  const row = (/** @type {string} */ name, /** @type {unknown[]} */ ...parts) =>
      element('div', {class: 'lane'}, element('b', {}, name), element('div', {class: 'track'}, parts));
  const rows = [...new Set(steps.map((step) => step.participant))].map((participant) => {
    const own = [...steps.keys()].filter((index) => steps[index].participant === participant).sort((one, other) => starts[one] - starts[other]);
    return row(participant, pauses.map(({from, length}) => span(from, from + length, {class: 'pause'})), own.map((index, place) => {
      const isLast = place + 1 === own.length;
      return [span(starts[index] - (steps[index].waiting_us || 0), starts[index], {class: 'wait'}),
              span(starts[index], isLast ? last : starts[own[place + 1]], {class: isLast ? 'name last' : 'name', onclick: () => choose(index)}, steps[index].step),
              marks[index]];
    }));
  });
  rows.push(row('', span(first, first, {class: 'tick'}, '0'), last > first && span(last, last, {class: 'tick'}, elapsed(last - first)),
      pauses.map(({from, length}) => span(from, from + length, {class: 'pause'}, elapsed(length)))));
  return {rows, marks};
}
