// How things stand at large: asked once for all views, said in a line nobody can overlook when somebody is needed.

import {get} from './api.js';
import {byId, element, link, say} from './dom.js';
import {morphChildren} from './morph.js';
import {age, setNow, span} from './time.js';
import {plural, sagasHref} from './words.js';

const lagWorthSaying = 5000;

let overview = null;
let heardAt = 0;
let silent = null;  // why, while the tracker does not respond
let missed = [];  // participants of whom no instance answers
/** @type {string[]} */
let failingSteps = [];
let missedAt = 0;
const missEvery = 5000;  // the tracker waits a second for who is silent

export const latest = () => overview;
export const stuckIn = (view) => Object.values(view.sagas).reduce((sum, saga) => sum + (saga.states.STUCK || 0), 0);

export function rebuildShare(rebuild) {
  return rebuild.until === 0 ? 100 : Math.min(100, Math.floor(100 * rebuild.sequence / rebuild.until));
}

function complaints() {
  const found = [];
  const bad = (...children) => found.push(element('p', {class: 'bad'}, '✖ ', ...children));
  const warn = (...children) => found.push(element('p', {class: 'warn'}, '▲ ', ...children));
  if (silent) bad('The tracker does not respond (', silent, '). ',
                  overview ? 'The data shown is ' + span(Date.now() - heardAt) + ' old.' : 'Nothing can be shown.');
  if (!overview) return found;
  const {tracker} = overview;
  if (!silent && tracker.failure) bad('The data shown is not being updated: ' + tracker.failure);
  else if (!silent && !tracker.broker) bad('The broker does not respond to the tracker: the data shown is not being updated.');
  if (!silent && !tracker.database) bad('The tracker’s database does not respond.');
  const stuck = stuckIn(overview);
  if (stuck > 0) bad(link(sagasHref({state: 'STUCK'}), plural(stuck, 'saga is', 'sagas are') + ' STUCK'), ' and cannot continue without an operator.');
  if (missed.length > 0 && tracker.broker) bad(link('#/participants', missed.join(', ') + (missed.length === 1 ? ' is' : ' are') + ' SILENT'), ': no instance responds, so its steps are not running.');
  if (tracker.broker) for (const cause of failingSteps) warn(cause);
  if (tracker.lag_ms > lagWorthSaying) warn('The tracker is ' + span(tracker.lag_ms) + ' behind.');
  if (tracker.rebuild) warn('The tracker is being rebuilt: ' + rebuildShare(tracker.rebuild) + ' %, started ', age(tracker.rebuild.started_at), ' ago.');
  if (tracker.rebuild_error) warn('The requested rebuild has not started: ' + tracker.rebuild_error);
  return found;
}

function show() {
  const alarm = byId('alarm');
  const found = complaints();
  morphChildren(alarm, found);
  alarm.hidden = found.length === 0;
  // Without the numbers that change by themselves: a screen reader hears what is new, once.
  const words = found.map((one) => one.textContent).filter((text) => !text.includes('rebuilt')).join(' ');
  say(words.replace(/\d+ (s|min|h|d) (old|behind)/g, '$2'));
}

/** Nobody waits for this: what it finds is shown when it is there. */
async function lookForSilent() {
  if (Date.now() - missedAt < missEvery) return;
  missedAt = Date.now();
  try {
    const participants = await get('api/instances');
    missed = participants.filter((one) => one.silent).map((one) => one.participant);
    failingSteps = participants.flatMap(({participant, instances}) => {
      const cause = instances.map(({state}) => state.retries).find((text) => text && text !== 'ok');
      return cause ? [participant + ': ' + cause] : [];
    });
    show();
  } catch { /* told by the tracker's own line */ }
}

export async function look() {
  try {
    overview = await get('api/overview');
    setNow(overview.now);
    heardAt = Date.now();
    silent = null;
    lookForSilent();
  } catch (error) {
    silent = error.message;
  }
  show();
}
