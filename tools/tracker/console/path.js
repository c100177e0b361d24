// Makes a saga's flow diagram show its path up to one step.

import {fails} from './steps.js';

/** @typedef {import('./steps.js').Step} Step */

/** @type {WeakMap<Element, boolean>} Whether the tracker drew an edge as taken. It also knows a join's other inputs. */
const drawnAsTaken = new WeakMap();
/** @type {WeakMap<Element, boolean>} Whether the tracker drew a node as stuck. It draws again when that ends. */
const drawnAsStuck = new WeakMap();

/**
 * @param {Element} svg
 * @returns {Map<string, SVGGraphicsElement>}
 */
export function nodesOf(svg) {
  const nodes = /** @type {SVGGraphicsElement[]} */ ([...svg.querySelectorAll('[data-node]')]);
  return new Map(nodes.map((node) => [node.dataset.node || '', node]));
}

/**
 * @param {Element} part
 * @param {boolean} visited
 */
function setVisited(part, visited) {
  part.classList.toggle('visited', visited);
  part.classList.toggle('unvisited', !visited && !part.matches('.waiting, .stuck'));
}

/**
 * @param {Element} svg
 * @param {Step[]} steps those up to the chosen one
 * @returns {SVGGraphicsElement | undefined} the node of the chosen step or, if it has none, of the step that led to it
 */
export function markPath(svg, steps) {
  const nodes = nodesOf(svg);
  /** @type {Map<?string, string>} The diagram of an orchestrated saga leaves out the orchestrator's own steps. */
  const nearest = new Map();
  const reached = new Set();
  const taken = new Set();
  for (const step of steps) {
    let from = nearest.get(step.trigger.step) || '';
    for (const to of [step.name, step.ends].filter((name) => nodes.has(name) && step.status !== 'notice')) {
      taken.add(from + '\n' + to);
      reached.add(to);
      from = to;
    }
    nearest.set(step.id, nodes.has(step.name) ? step.name : from);
  }
  const failing = new Set(steps.filter(fails).map((step) => step.name));
  const current = nodes.get(nearest.get(steps[steps.length - 1].id) || '');
  for (const [name, node] of nodes) {
    if (!drawnAsStuck.has(node)) drawnAsStuck.set(node, node.classList.contains('stuck'));
    node.classList.toggle('stuck', failing.has(name) || drawnAsStuck.get(node) === true);
    setVisited(node, reached.has(name));
    node.classList.toggle('current', node === current);
  }
  for (const edge of svg.querySelectorAll('.edge[data-from]')) {
    const [from, to] = [edge.getAttribute('data-from'), edge.getAttribute('data-to')];
    if (!drawnAsTaken.has(edge)) drawnAsTaken.set(edge, edge.classList.contains('visited'));
    const isOpen = reached.has(to) || Boolean(nodes.get(to || '')?.matches('.waiting, .outside'));
    setVisited(edge, taken.has(from + '\n' + to) || (drawnAsTaken.get(edge) === true && reached.has(from) && isOpen));
  }
  return current;
}

/**
 * Shrinks the diagram as far as it stays readable, and scrolls its frame to a node.
 * @param {HTMLElement} frame
 * @param {SVGSVGElement} svg
 * @param {SVGGraphicsElement | undefined} node
 */
export function follow(frame, svg, node) {
  const {width, height} = svg.viewBox.baseVal;
  const scale = Math.min(1, Math.max(0.75, Math.min(frame.clientWidth / width, frame.clientHeight / height)));
  svg.setAttribute('width', String(Math.floor(width * scale)));
  svg.setAttribute('height', String(Math.floor(height * scale)));
  if (!node) return;
  const [inner, outer] = [node.getBoundingClientRect(), frame.getBoundingClientRect()];
  frame.scrollBy((inner.left + inner.right - outer.left - outer.right) / 2, (inner.top + inner.bottom - outer.top - outer.bottom) / 2);
}
