// The flow diagram and its controls, shared by the flow and saga pages.
import {getDrawing, query} from './api.js';
import {element} from './dom.js';

/** @type {Record<string, string>} */
const options = {swimlanes: '', hide_failures: '', hide_timeouts: ''};
const labels = {swimlanes: 'Swimlanes', hide_failures: 'Hide failures', hide_timeouts: 'Hide timeouts'};

/**
 * @param {{saga: string, id?: string}} subject a saga type, and optionally the saga whose path is highlighted
 * @returns {Promise<Element>} the SVG, or a paragraph if the tracker cannot draw it
 */
export async function loadDiagram(subject) {
  const wanted = query(options);
  try {
    const svg = await getDrawing('api/flow' + query({...subject, ...options, style: 'page'}));
    return wanted === query(options) ? svg : await loadDiagram(subject);
  } catch (error) {
    if (error instanceof TypeError) throw error;
    return element('p', {class: 'warn'}, 'No diagram. The tracker needs the contract of this saga type, and the package graphviz.');
  }
}

/**
 * @param {() => void} reload called after an option has changed
 * @returns {Element}
 */
export function diagramOptions(reload) {
  const controls = Object.entries(labels).map(([name, text]) => {
    const onchange = (/** @type {{target: HTMLInputElement}} */ event) => {
      options[name] = event.target.checked ? '1' : '';
      reload();
    };
    return element('label', {class: 'tick'}, element('input', {type: 'checkbox', name, checked: options[name] !== '', onchange}), text);
  });
  return element('p', {class: 'toolbar'}, controls);
}

/**
 * @param {Element} svg
 * @param {string} label
 * @param {() => void} reload
 * @returns {Element[]}
 */
export function diagram(svg, label, reload) {
  return [diagramOptions(reload),
          element('div', {class: 'picture flow', role: 'region', 'aria-label': label, tabindex: '0'}, svg.cloneNode(true))];
}
