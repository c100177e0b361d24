// Makes a saga's flow diagram show its path up to one step.

import {fails} from './steps.js';

/** @typedef {import('./steps.js').Step} Step */

/** @type {WeakMap<Element, boolean>} Whether the tracker drew an edge as taken. It also knows a join's other inputs. */
const drawnAsTaken = new WeakMap();
/** @type {WeakMap<Element, boolean>} Whether the tracker drew a node as stuck. It draws again when that ends. */
const drawnAsStuck = new WeakMap();

/**
 * @param {Element} part a node, or an edge
 * @returns {string[]} the steps that the node stands for, or whose events the edge carries
 */
export const stepsOf = (part) =>
    ['data-node', 'data-from', 'data-folded'].flatMap((name) => part.getAttribute(name)?.split(', ') ?? []);

/**
 * @param {Element} svg
 * @returns {Map<string, SVGGraphicsElement>}
 */
export function nodesOf(svg) {
  const nodes = /** @type {SVGGraphicsElement[]} */ ([...svg.querySelectorAll('[data-node]')]);
  // Marks come last, and a step's own box takes precedence.
  return new Map(nodes.reverse().flatMap((node) => stepsOf(node).map((step) => [step, node])));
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
 * @param {Step[]} steps those of the path
 * @param {Step} chosen
 * @returns {SVGGraphicsElement | undefined} the node of the chosen step or, if it has none, of the step that led to it
 */
export function markPath(svg, steps, chosen) {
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
  const current = nodes.get(nearest.get(chosen.id) || '');
  for (const node of nodes.values()) {
    if (!drawnAsStuck.has(node)) drawnAsStuck.set(node, node.classList.contains('stuck'));
    node.classList.toggle('stuck', stepsOf(node).some((name) => failing.has(name)) || drawnAsStuck.get(node) === true);
    setVisited(node, stepsOf(node).some((name) => reached.has(name)));
    node.classList.toggle('current', node === current);
  }
  for (const edge of svg.querySelectorAll('.edge[data-from]')) {
    const [from, to] = [edge.getAttribute('data-from'), edge.getAttribute('data-to')];
    if (!drawnAsTaken.has(edge)) drawnAsTaken.set(edge, edge.classList.contains('visited'));
    const isOpen = reached.has(to) || Boolean(nodes.get(to || '')?.matches('.waiting, .outside'));
    const isFromMark = !edge.hasAttribute('data-folded') && Boolean(nodes.get(from || '')?.matches('.inlet.visited'));
    setVisited(edge, isFromMark || stepsOf(edge).some((step) => taken.has(step + '\n' + to)) ||
        (drawnAsTaken.get(edge) === true && reached.has(from) && isOpen));
  }
  return current;
}

/**
 * Fits the diagram into its frame. One that is far too large for that is scrolled to a node instead.
 * @param {HTMLElement} frame
 * @param {SVGSVGElement} svg
 * @param {SVGGraphicsElement | undefined} node
 */
export function follow(frame, svg, node) {
  const {width, height} = svg.viewBox.baseVal;
  const fitting = Math.min(1, (frame.offsetWidth - 3) / width, (frame.offsetHeight - 3) / height);
  const scale = fitting < 0.45 ? 0.75 : fitting;
  svg.setAttribute('width', String(Math.floor(width * scale)));
  svg.setAttribute('height', String(Math.floor(height * scale)));
  if (!node) return;
  const [inner, outer] = [node.getBoundingClientRect(), frame.getBoundingClientRect()];
  frame.scrollBy((inner.left + inner.right - outer.left - outer.right) / 2, (inner.top + inner.bottom - outer.top - outer.bottom) / 2);
}
