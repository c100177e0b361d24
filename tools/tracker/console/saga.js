// One saga: where it stands, why, what it owes, what may be done, and how it went.

import {actButton} from './act.js';
import {Refused, authorize, get, query, request} from './api.js';
import {callsTable, loadCalls} from './calls.js';
import {diagram, loadDiagram} from './diagram.js';
import {button, element, link, table} from './dom.js';
import {mostDrawn, sequence} from './sequence.js';
import {age, clock, duration} from './time.js';
import {reloading} from './view.js';
import {code, json, mark, plural, sagaLink, sagasHref, shortName, stateMark} from './words.js';

const stepOf = (name, part) => (part.waiting.some(({step}) => step === name) ? mark('running', name) : name);

const pivots = {open: 'not decided', passed: 'decided: it only goes forward', refused: 'refused: completed steps are compensated'};

function stuckCard(part) {
  if (part.stuck.length === 0) return null;
  return element('section', {class: 'card silent', 'aria-label': 'Why it is stuck'}, element('h2', {}, 'Incident'),
      part.stuck.map((reason) => element('dl', {'data-key': reason.participant + reason.message_id + reason.step},
          element('dt', {}, 'Cause'), element('dd', {}, mark('stuck', '✖ ' + reason.class)),
          element('dt', {}, 'Step'), element('dd', {}, reason.step),
          element('dt', {}, 'Error'), element('dd', {}, reason.error),
          element('dt', {}, 'Attempts'), element('dd', {}, String(reason.attempts), reason.parked ? ', parked until an operator acts' : ''),
          element('dt', {}, 'Since'), element('dd', {}, age(reason.since)),
          element('dt', {}, 'Same cause'), element('dd', {}, reason.same_cause > 1
              ? link(sagasHref({state: 'STUCK', class: reason.class, error: reason.like}), plural(reason.same_cause, 'saga', 'sagas')) : 'no other saga'),
          reason.message_id && [element('dt', {}, 'Message'), element('dd', {}, code(reason.message_id))])));
}

function standsCard(part) {
  const none = element('span', {class: 'soft'}, 'none');
  return element('section', {class: 'card'}, element('h2', {}, 'Status'), element('dl', {},
      element('dt', {}, 'Started'), element('dd', {}, age(part.started_at), ' ago'),
      part.ended_at && [element('dt', {}, 'Ended'), element('dd', {}, age(part.ended_at), ' ago, after ', duration(part.started_at, part.ended_at), part.resolved && ', resolved by an operator')],
      part.deadline_at && !part.ended_at && [element('dt', {}, 'Deadline'), element('dd', {}, age(part.deadline_at))],
      element('dt', {}, 'Pivot'), element('dd', {}, pivots[part.pivot]),
      part.failure && [element('dt', {}, 'Failure'), element('dd', {}, part.failure.event + ' of ' + part.failure.participant)],
      element('dt', {}, 'Waits for'), element('dd', {}, part.waiting.length === 0 ? none.cloneNode(true) :
          part.waiting.map(({step, since}, index) => [index > 0 && ', ', step, ' for ', age(since)])),
      part.waiting.length > 0 && part.stuck.length === 0 && [element('dt', {}, 'Step errors'),
          element('dd', {}, 'See ', code('quadrille where ' + part.saga_id))],
      element('dt', {}, 'Timers'), element('dd', {}, part.timers.length === 0 ? none.cloneNode(true) :
          part.timers.map(({step, due_at}, index) => [index > 0 && ', ', step, ' ', age(due_at)])),
      element('dt', {}, 'Still possible'), element('dd', {}, part.remaining.length === 0 ? none.cloneNode(true) :
          part.remaining.map((step, index) => [index > 0 && ', ', stepOf(step, part)]))));
}

function ledger(part) {
  const undone = (line) => line.proof ? [mark('completed', '✔ undone'), ' ', age(line.undone_at), ' ago by ', code(line.proof)] :
      line.owed ? mark('stuck', '✖ owed') : element('span', {class: 'soft'}, 'in effect');
  return [element('h2', {}, 'Compensation ledger'),
          table('Compensation ledger', ['Step', 'Event', 'Done', 'Compensation', 'State'],
                part.ledger.map((line) => [line.step, line.event, [age(line.done_at), ' ago'], line.compensation, undone(line)]),
                'No compensatable step has completed.')];
}

function mayBeDone(part, id) {
  return element('section', {class: 'card'}, element('h2', {}, 'Actions'),
      element('ul', {class: 'acts'}, part.can.map((act) => element('li', {'data-key': act.act + act.message_id + act.step},
          actButton(act, {saga_id: id, part: part.part}), element('span', {class: act.allowed ? '' : 'soft'},
              act.allowed ? '' : 'Refused: ', act.reason, act.allowed && act.participant ? ' (' + act.participant + ')' : '')))));
}

function actsTaken(part) {
  if (part.acts.length === 0) return null;
  return [element('h2', {}, 'Audit trail'), table('Audit trail', ['Action', 'Operator', 'Reason', 'At', 'When'],
      part.acts.map((act) => [act.act, act.who, act.why, act.participant, [age(act.at), ' ago']]))];
}

function partView(part, id, number) {
  return element('section', {'data-key': 'part' + part.part, 'aria-label': 'Part ' + (part.part + 1)},
      number > 1 && element('h2', {}, 'Part ' + (part.part + 1) + ': ' + (part.saga || 'unknown')),
      element('p', {class: 'standing'}, stateMark(part.state), element('span', {}, part.saga || '(unknown saga)'),
              element('span', {}, 'key ', code(part.key))),
      element('div', {class: 'columns'}, stuckCard(part), standsCard(part), mayBeDone(part, id)),
      ledger(part), actsTaken(part));
}

function timeline(events, chosen, choose) {
  const picked = events.find((event) => event.event_id === chosen);
  return [
    element('h2', {}, 'History'),
    events.length > mostDrawn && element('p', {class: 'soft'}, 'The first ' + mostDrawn + ' of ' + plural(events.length, 'event', 'events') + '; the table has all.'),
    element('div', {class: 'picture', role: 'region', 'aria-label': 'Sequence', tabindex: '0'}, sequence(events, chosen, choose)),
    element('div', {role: 'status', 'data-key': 'payload'}, picked
        ? [element('h3', {}, 'Payload of ' + picked.type), json(picked.payload)]
        : element('p', {class: 'soft'}, 'Choose an event to see its payload.')),
    element('details', {'data-key': 'table'}, element('summary', {}, 'Show as a table, with payloads'),
        table('Events', ['Event', 'Participant', 'Recorded', 'Stream', 'Caused by', 'Payload'], events.map((event) => [
          shortName(event.type), event.participant, clock(event.recorded_at), code(event.stream + ' #' + event.version),
          (events.find((one) => one.event_id === event.cause) || {type: ''}).type.replace(/.*\./, ''), json(event.payload)]))),
  ];
}

/**
 * @param {string} id
 * @param {boolean} personal
 */
async function downloadCase(id, personal) {
  const response = await request('api/cases/' + encodeURIComponent(id) + (personal ? '?personal=1' : ''));
  const href = URL.createObjectURL(await response.blob());
  element('a', {href, download: id + '.case'}).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

/** @param {string[]} ids of the sagas with the key or event id in the address */
function matchList(ids) {
  if (ids.length === 0) return element('p', {}, 'No event of this saga is known to the tracker. For older sagas, use quadrille debug.');
  return [element('p', {}, 'Matching sagas, newest first:'), element('ul', {class: 'rows'}, ids.map((id) => element('li', {}, sagaLink(id))))];
}

export function sagaView([id]) {
  let downloadError = '';
  let personal = false;
  let chosen = null;
  let calls = [];
  let asksForCalls = false;
  // The page does not wait for the participants.
  const askForCalls = async () => {
    if (asksForCalls) return;
    asksForCalls = true;
    const known = JSON.stringify(calls);
    calls = await loadCalls(id);
    asksForCalls = false;
    if (JSON.stringify(calls) !== known) view.redraw();
  };
  const view = reloading({
    title: 'Saga ' + (id || ''),
    async load() {
      try {
        const saga = await get('api/sagas/' + encodeURIComponent(id || '') + (personal ? '?personal=1' : ''));
        askForCalls();
        const types = [...new Set(saga.parts.map((part) => part.saga))].filter(Boolean);
        return {...saga, paths: await Promise.all(types.map((type) => loadDiagram({saga: type, id})))};
      } catch (error) {
        if (error instanceof Refused && error.status === 404)
          return {parts: [], matches: (await get('api/find' + query({id}))).saga_ids.filter((match) => match !== id)};
        if (error instanceof Refused && personal) personal = false;
        throw error;
      }
    },
    draw: ({parts, timeline: events, paths, matches, trace_id: trace}) => parts.length === 0
      ? [element('h1', {}, 'Saga ' + id), matchList(matches)]
      : [element('h1', {}, 'Saga ', code(id)), element('p', {class: 'toolbar'}, trace && element('span', {}, 'Trace ', code(trace)),
           button(personal ? 'Download case file with personal data' : 'Download case file', async () => {
             downloadError = await downloadCase(id, personal).catch((error) => error.message);
             view.redraw();
           }), downloadError && element('span', {class: 'bad', role: 'alert'}, downloadError)),
         parts.map((part) => partView(part, id, parts.length)),
         callsTable(calls, view.reload),
         paths.map((svg) => [element('h2', {}, 'Path'), diagram(svg, 'Path of this saga', view.reload)]),
         timeline(events, chosen, (event) => { chosen = event === chosen ? null : event; view.redraw(); }),
         element('p', {}, button(personal ? 'Mask personal data' : 'Show personal data', async () => {
           if (!personal && !await authorize('Personal data needs the tracker’s token.')) return;
           personal = !personal;
           view.reload();
         }))],
  });
  return view;
}
