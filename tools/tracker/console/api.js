// Questions to the tracker.

import {askForToken, token} from './token.js';

export class Refused extends Error {
  constructor(status, title, detail) {
    super(detail ? title + ': ' + detail : title);
    this.status = status;
  }
}

function headers(more) {
  const said = token();
  return said ? {...more, Authorization: 'Bearer ' + said} : {...more};
}

async function explain(response) {
  let problem = {};
  try { problem = await response.json(); } catch { /* no JSON: the status has to do */ }
  return new Refused(response.status, problem.title || 'HTTP ' + response.status, problem.detail || '');
}

/** A response, or Refused. `TypeError` where the tracker does not respond at all. */
export async function request(path, options = {}) {
  const send = () => fetch(path, {...options, headers: headers(options.headers), cache: 'no-store', redirect: 'error'});
  const sentWith = token();
  let response = await send();
  if (response.status === 401 && token() !== sentWith) response = await send();
  if (response.status === 401 && await askForToken(token() ? 'This is not the tracker’s token.' : 'This tracker requires a token.')) response = await send();
  if (!response.ok) throw await explain(response);
  return response;
}

export const get = async (path) => (await request(path)).json();

/**
 * Asks for a token unless there is one, or a proxy identifies the user.
 * @param {string} why
 * @returns {Promise<?{name: string}>} null if the user declines
 */
export async function authorize(why) {
  const identify = () => get('api/me').catch(() => ({name: ''}));  // the action itself reports errors
  const me = await identify();
  if (me.name || token()) return me;
  return await askForToken(why) ? identify() : null;
}

export async function post(path, body) {
  return (await request(path, {method: 'POST', headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)})).json();
}

/** A drawing as an element of this page, which has its style. */
export function getDrawing(path) {
  return new Promise((done, failed) => {
    // Parsed by the browser as the document it is: text made markup here would be one more way in.
    const asked = new XMLHttpRequest();
    asked.open('GET', path);
    asked.responseType = 'document';
    for (const [name, value] of Object.entries(headers({}))) asked.setRequestHeader(name, value);
    asked.onload = () => {
      if (asked.status === 200 && asked.responseXML) done(document.importNode(asked.responseXML.documentElement, true));
      else failed(new Refused(asked.status, 'No drawing', 'HTTP ' + asked.status));
    };
    asked.onerror = () => failed(new TypeError('the tracker does not respond'));
    asked.send();
  });
}

/** A query of what is not empty. A list gives its name several times. */
export function query(parameters) {
  const made = new URLSearchParams();
  for (const [name, value] of Object.entries(parameters))
    for (const one of Array.isArray(value) ? value : [value]) if (one) made.append(name, one);
  const text = made.toString();
  return text ? '?' + text : '';
}
