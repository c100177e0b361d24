// Shows the pictures that the tool has drawn. The page adds links, highlights and zoom, and draws nothing itself.

/** @typedef {{id: string, name: string, kinds: DOMTokenList, element: Element}} PictureNode */
/** @typedef {{from: string, to: string, labels: string[], kinds: DOMTokenList, element: Element}} PictureEdge */
/** @typedef {{svg: SVGSVGElement, nodes: PictureNode[], edges: PictureEdge[]}} Picture */
/**
 * @typedef {object} Framing
 * @property {boolean} [whole] The picture opens scaled to fit the window.
 * @property {(picture: Picture) => any} [controls] returns content to show beside the buttons for the size
 */

/**
 * @param {string} text Base64 of zlib
 * @returns {Promise<Uint8Array>}
 */
async function inflate(text) {
  const characters = atob(text);
  const packed = new Uint8Array(characters.length);
  for (let i = 0; i < packed.length; ++i) packed[i] = characters.charCodeAt(i);
  return new Uint8Array(await new Response(new Response(packed).body.pipeThrough(new DecompressionStream('deflate'))).arrayBuffer());
}

/** @type {Promise<{pieces: string[], lists: Uint8Array}> | undefined} */
let pictureStore;

/**
 * Joins a picture's pieces of markup, as the command line does. picture_store.hpp describes the format.
 * @param {number} number
 * @returns {Promise<string>} the picture's SVG, in which the tool has escaped all names
 */
async function unpackPicture(number) {
  pictureStore ??= Promise.all([inflate(model.pictures.pieces), inflate(model.pictures.lists)])
      .then(([markup, lists]) => ({pieces: new TextDecoder().decode(markup).split('\0'), lists}));
  const {pieces, lists} = await pictureStore;
  let at = number;
  const next = () => {
    let value = 0;
    for (let scale = 1, more = true; more; scale *= 128) {
      more = lists[at] >= 128;
      value += (lists[at++] % 128) * scale;
    }
    return value % 2 === 0 ? value / 2 : -(value + 1) / 2;
  };
  const moved = (/** @type {string} */ markup, /** @type {string} */ mark, /** @type {number} */ offset) =>
      markup.replace(new RegExp(mark + '(-?\\d+)', 'g'), (_, tenths) => ((Number(tenths) + offset) / 10).toFixed(1));
  return Array.from({length: next()}, () => {
    const [piece, x, y] = [next(), next(), next()];
    return moved(moved(pieces[piece], '\x01', x), '\x02', y);
  }).join('');
}

/**
 * @param {string} text
 * @returns {Picture}
 */
function parsePicture(text) {
  const svg = document.adoptNode(new DOMParser().parseFromString(text, 'text/html').querySelector('svg'));
  const nodes = [...svg.querySelectorAll('[data-node]')].map((group) =>
      ({id: group.dataset.node, name: group.firstChild.textContent, kinds: group.classList, element: group}));
  const edges = [...svg.querySelectorAll('[data-from]')].map((group) => {
    const {from, to} = group.dataset;
    const labels = group.firstChild.textContent.slice(`${from} to ${to}`.length).replace(/ \(failure\)$/, '').slice(2);
    return {from, to, labels: labels ? labels.split(', ') : [], kinds: group.classList, element: group};
  });
  return {svg, nodes, edges};
}

/**
 * @param {string} id of a node
 * @returns {?string} the address of its view
 */
function hrefOfNode(id) {
  if (participantByName.has(id)) return path('services', id);
  if (stepByName.has(id)) return hrefOfStep(stepByName.get(id));
  const [, kind, name] = id.match(/^(\w+):(.*)$/s) || [];
  if (kind === 'message' && eventByName.has(name)) return hrefOfEvent(eventByName.get(name));
  if (kind === 'group') return path('group', name);
  return kind === 'groups' ? '#/services' : null;
}

/**
 * Makes nodes into links. Pointing at a node, or giving it the focus, fades the edges of the others.
 * @param {Picture} picture
 */
function linkNodes({svg, nodes, edges}) {
  for (const {id, name, element: group} of nodes) {
    const href = hrefOfNode(id);
    if (!href) continue;
    const trace = (on) => () => {
      svg.classList.toggle('tracing', on);
      for (const edge of edges) edge.kinds.toggle('traced', on && (edge.from === id || edge.to === id));
    };
    const anchor = svgElement('a', {href, 'aria-label': name, onpointerenter: trace(true), onpointerleave: trace(false),
                                    onfocus: trace(true), onblur: trace(false)});
    group.replaceWith(anchor);
    anchor.append(group);
  }
}

/**
 * The picture in a box that scrolls, with buttons for its size.
 * @param {Picture} drawn
 * @param {string} label
 * @param {Framing} framing
 */
function scrollable(drawn, label, {whole, controls}) {
  const {svg} = drawn;
  const {width, height} = svg.viewBox.baseVal;
  const box = element('div', {class: 'picture', role: 'group', 'aria-label': label, tabindex: '0'}, svg);
  const sizes = element('div', {class: 'sizes', role: 'group', 'aria-label': 'Size of the picture'});
  let scale = 1;
  const show = (wanted) => {
    scale = Math.min(3, Math.max(0.1, wanted));
    svg.setAttribute('width', Math.floor(width * scale));
    svg.setAttribute('height', Math.floor(height * scale));
  };
  const fitting = () => {
    const below = innerHeight - (box.getBoundingClientRect().top + scrollY);
    return Math.min(1, (box.clientWidth - 2) / width, Math.max(below - 8, innerHeight / 2) / height);
  };
  const button = (text, name, action) =>
      sizes.append(element('button', {type: 'button', 'aria-label': name, title: name, onclick: action}, text));
  button('−', 'Smaller', () => show(scale / 1.25));
  button('+', 'Larger', () => show(scale * 1.25));
  button('Fit', 'Fit the window', () => show(fitting()));
  button('1:1', 'Natural size', () => show(1));
  requestAnimationFrame(() => {
    if (whole) return show(fitting());
    const focus = svg.querySelector('.focus');
    const at = (focus || svg.querySelector('.node'))?.getBBox();
    if (at) box.scrollTo(at.x + at.width / 2 - box.clientWidth / 2, focus ? at.y - box.clientHeight / 2 : 0);
  });
  return element('div', {}, element('div', {class: 'toolbar'}, controls?.(drawn), sizes), box);
}

/**
 * The edges as text: for screen readers, for searching, and for what is too large to draw.
 * @param {{from: string, to: string, labels: string[]}[]} all
 */
function connections(all) {
  const named = (id) => {
    const href = hrefOfNode(id);
    return href ? link(href, id.replace(/^(groups?|message):/, '')) : id;
  };
  let wanted = '';
  const [list, again] = live(() => {
    const edges = all.filter((edge) => matches([edge.from, edge.to, ...edge.labels].join(' '), wanted));
    if (edges.length === 0) return element('p', {}, 'No connection.');
    return growing(edges, (edge) => element('li', {}, named(edge.from), ' → ', named(edge.to), edge.labels.length > 0 && ': ', edge.labels.join(', ')),
                   element('ul', {class: 'rows'}));
  });
  return [textFilter('Filter connections', '', (value) => { wanted = value; again(); }), list];
}

/**
 * @param {number} number
 * @param {string} label
 * @param {(picture: Picture) => any} [adapt] may change the picture, and return content to show below it
 * @param {Framing} [framing]
 * @returns {Element} filled in as soon as the picture is unpacked
 */
function picture(number, label, adapt, framing = {}) {
  const holder = element('div', {'aria-busy': 'true'});
  unpackPicture(number).then((text) => {
    const parsed = parsePicture(text);
    const below = adapt?.(parsed);
    fillElement(parsed.svg, {role: 'group', 'aria-label': label}, []);
    linkNodes(parsed);
    return [scrollable(parsed, label, framing), element('details', {}, element('summary', {}, 'Show as a list'), connections(parsed.edges)), below];
  }).catch((error) => element('p', {class: 'hint'}, 'This browser cannot show the picture: ' + error.message))
    .then((content) => fillElement(holder, {'aria-busy': 'false'}, [content]));
  return holder;
}

/**
 * Links to the variants of a view.
 * @param {string} label
 * @param {[string, string, boolean][]} entries text, address, and whether it is the current one
 */
function variants(label, entries) {
  return element('nav', {class: 'scenarios', 'aria-label': label}, element('ul', {}, entries.map(([text, href, current]) =>
      element('li', {}, element('a', {href, 'aria-current': current ? 'true' : null}, text)))));
}
