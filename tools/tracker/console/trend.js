// The overview's chart of sagas over time.

import {get, query} from './api.js';
import {button, element, svgElement} from './dom.js';
import {count} from './words.js';

/** @typedef {'started' | 'completed' | 'cancelled' | 'stuck'} Series */
/** @typedef {{from: string, step_seconds: number} & Record<Series, number[]>} Trend */

/** @type {[Series, string][]} */
const series = [['started', 'Started'], ['completed', 'Completed'], ['cancelled', 'Cancelled'], ['stuck', 'Became stuck, and still are']];
const ranges = {'1h': 'Last hour', '24h': 'Last day', '7d': 'Last week'};
const moment = new Intl.DateTimeFormat(undefined, {month: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', hourCycle: 'h23'});

/**
 * Each series has a scale of its own, so that three stuck sagas show beside a million completed ones.
 * @param {Trend} trend
 * @param {[Series, string]} one
 */
function chart(trend, [name, label]) {
  const counts = trend[name];
  const highest = Math.max(...counts);
  const total = count(counts.reduce((sum, number) => sum + number, 0));
  const startOf = (/** @type {number} */ index) => moment.format(Date.parse(trend.from) + index * trend.step_seconds * 1000);
  const bars = counts.map((number, index) => {
    const height = number === 0 ? 0 : Math.max(2, 60 * number / highest);
    return svgElement('rect', {x: index * 5, y: 60 - height, width: 4, height}, svgElement('title', {}, startOf(index) + ': ' + count(number)));
  });
  return element('figure', {class: name},
      element('figcaption', {}, element('span', {}, label), element('b', {}, total)),
      svgElement('svg', {viewBox: `0 0 ${counts.length * 5} 60`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label + ': ' + total}, bars),
      element('div', {class: 'axis'}, element('span', {}, startOf(0)),
              element('span', {}, 'peak ' + count(highest) + ' per ' + trend.step_seconds / 60 + ' min'), element('span', {}, 'now')));
}

/**
 * The page does not wait for the counts, and asks less often where they take long.
 * @param {() => void} redraw
 * @returns {{refresh: () => Promise<void>, draw: () => Element}}
 */
export function trendSection(redraw) {
  let range = '1h';
  /** @type {?Trend} */
  let trend = null;
  let notBefore = 0;
  const load = async () => {
    const [began, wanted] = [Date.now(), range];
    notBefore = Infinity;
    const answer = await get('api/trend' + query({range})).catch(() => trend);
    if (wanted !== range) return;
    trend = answer;
    notBefore = Date.now() + Math.max(3000, 20 * (Date.now() - began));
    redraw();
  };
  const choose = (/** @type {string} */ name) => {
    range = name;
    load();
  };
  return {
    refresh: async () => { if (Date.now() >= notBefore) await load(); },
    draw: () => element('section', {class: 'trend', 'aria-label': 'Sagas over time'},
        element('div', {class: 'toolbar'}, element('h2', {}, 'Over time'), Object.entries(ranges).map(([name, text]) =>
            button(text, () => choose(name), {class: 'small', 'aria-pressed': String(name === range)}))),
        element('div', {class: 'charts'}, series.map((one) => trend && chart(trend, one)))),
  };
}
