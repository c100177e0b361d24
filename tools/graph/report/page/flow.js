// Services, and the flow of one saga with its scenarios.

/**
 * One service between its upstream and downstream services.
 * @param {any} participant
 * @param {string} [wanted] a depth, or "messages"
 */
function oneServiceView({name, pictures}, wanted) {
  const shown = Object.hasOwn(pictures, wanted) ? wanted : '1';
  const group = model.system.groups.find((one) => one.services.includes(name));
  return [element('h1', {}, 'Around ' + name),
          element('p', {class: 'lead'}, link(hrefOfParticipant(name), 'Contract of ' + name), ' · ',
                  group && [link(path('group', group.name), 'Group ' + group.name), ' · '], link('#/services', 'All services')),
          variants('Depth', Object.keys(pictures).map((key) =>
              [key === 'messages' ? 'Messages as nodes' : 'Depth ' + key, path('services', name, key), key === shown])),
          picture(pictures[shown], 'Around ' + name)];
}

/** @param {string} [name] */
function groupView(name) {
  const group = model.system.groups.find((one) => one.name === name);
  if (!group) return servicesView();
  return [element('h1', {}, 'Group ' + name),
          element('p', {class: 'lead'}, plural(group.services.length, 'service') + '. Select one to see its messages and neighbours. ',
                  link('#/services', 'All groups')),
          picture(group.picture, 'Services of group ' + name)];
}

/**
 * A list of the single cycles that a picture of services contains. Choosing one fades everything else.
 * @param {Picture} picture
 * @returns {?Element}
 */
function cycleChoice({svg, nodes, edges}) {
  const edgesOf = (/** @type {string[]} */ cycle) => cycle.map((from, i) => edges.filter((edge) =>
      edge.from === from && edge.to === cycle[(i + 1) % cycle.length] && edge.element.matches('.cycle, .loop')));
  const cycles = /** @type {string[][]} */ (model.system.cycles ?? []);
  const options = cycles.flatMap((cycle, i) =>
      (edgesOf(cycle).every((found) => found.length > 0) ? [[String(i), `${i + 1}: ${[...cycle, cycle[0]].join(' → ')}`]] : []));
  if (options.length === 0) return null;
  return choice('Pick out a cycle', [['', 'none of ' + options.length], ...options], '', (value) => {
    const cycle = cycles[value] ?? [];
    const lit = new Set(edgesOf(cycle).flat());
    svg.classList.toggle('some-lit', cycle.length > 0);
    for (const node of nodes) node.kinds.toggle('lit', cycle.includes(node.id));
    for (const edge of edges) edge.kinds.toggle('lit', lit.has(edge));
  });
}

/** @param {boolean} withMessages */
function systemView(withMessages) {
  const {opening, messages, groups, grouped_by} = model.system;
  const offersMessages = Number.isInteger(messages) && messages !== opening;
  const controls = (/** @type {Picture} */ drawn) => [
    offersMessages && variants('Messages', [['Messages as labels', '#/services', !withMessages], ['Messages as nodes', '#/messages', withMessages]]),
    cycleChoice(drawn)];
  return [element('div', {class: 'headline'}, element('h1', {}, 'Services'), summary()),
          picture(offersMessages && withMessages ? messages : opening, 'Map of services', undefined, {whole: groups.length === 0, controls}),
          element('p', {class: 'lead'}, groups.length > 0 ? `Grouped by ${grouped_by}. Point at a group to trace its messages, or select it to see its services.`
                                                          : 'Select a service to see its messages and neighbours.')];
}

function servicesView(name, depth) {
  return participantByName.has(name) ? oneServiceView(participantByName.get(name), depth) : systemView(false);
}

function sagaList() {
  return [element('h1', {}, 'Sagas'),
          model.sagas.length === 0 && element('p', {}, 'No event starts a saga.'),
          growing(model.sagas, (saga) => element('li', {}, link(hrefOfSaga(saga), saga.name), ' ',
                  plural(saga.size, 'node') + ', ' + plural(saga.scenarios.length, 'scenario')), element('ul', {class: 'rows'}))];
}

/**
 * Highlights what a scenario runs through: an edge where both of its ends and its event or timer do.
 * @param {Picture} picture
 * @param {{lit: string[], timed: boolean}} scenario
 * @returns {Element} the list of its steps
 */
function lightScenario({svg, nodes, edges}, scenario) {
  const names = new Set(scenario.lit);
  const ends = new Set(['COMPLETED', 'CANCELLED', 'STUCK', 'anybody']);
  const taken = edges.filter((edge) => names.has(edge.from) && (names.has(edge.to) || ends.has(edge.to)) &&
      (edge.kinds.contains('timer') ? scenario.timed : edge.labels.length === 0 || edge.labels.some((label) => names.has(label))));
  const steps = nodes.filter((node) => names.has(node.id) || taken.some((edge) => edge.to === node.id));
  svg.classList.add('some-lit');
  for (const part of [...taken, ...steps]) part.kinds.add('lit');
  return element('section', {'aria-label': 'Steps of the scenario'}, element('h2', {}, 'Steps that take part'),
                 element('ol', {class: 'rows'}, steps.map(({id, name}) => element('li', {}, hrefOfNode(id) ? link(hrefOfNode(id), name) : name))));
}

/**
 * A saga's diagram with controls for its layout and paths.
 * @param {any} saga
 * @param {any} [scenario]
 */
function sagaPicture(saga, scenario) {
  if (saga.edges)
    return [element('p', {class: 'hint'}, saga.size + ' nodes are more than a picture can show. Filter the list, or open one of its events.'),
            connections(saga.edges)];
  let layout = 'picture';
  let hidden = '';
  const adapt = (/** @type {Picture} */ drawn) => {
    const keep = (parts, remains) => parts.filter((part) => remains(part) || part.element.remove());
    const stays = (id) => !hidden || (layout === 'expanded' ? saga.expanded_without : saga.without)[hidden].includes(id);
    drawn.nodes = keep(drawn.nodes, (node) => stays(node.id));
    drawn.edges = keep(drawn.edges, (edge) => stays(edge.from) && stays(edge.to) && !hidden.split(' ').some((kind) => edge.kinds.contains(kind)));
    return scenario && lightScenario(drawn, scenario);
  };
  const [holder, again] = live(() => picture(saga[layout], 'Flow of saga ' + saga.name + (scenario ? ', ' + scenario.name : ''), adapt));
  const layouts = [['picture', 'top-down'], ['swimlanes', 'swimlanes'], ['expanded', 'with generated steps']].filter(([key]) => Number.isInteger(saga[key]));
  return [layouts.length > 1 && choice('Layout', layouts, layout, (value) => { layout = value; again(); }), ' ',
          choice('Hide', [['', 'nothing'], ['failure', 'failures'], ['timer', 'timeouts'], ['failure timer', 'failures and timeouts']],
                 hidden, (value) => { hidden = value; again(); }),
          holder];
}

function sagaView(name, number) {
  const saga = sagaByName.get(name) || (model.sagas.length === 1 && name === undefined ? model.sagas[0] : null);
  if (!saga) return sagaList();
  const chosen = Number(number || 0) - 1;
  return [element('h1', {}, 'Saga ' + saga.name),
          saga.deadline && element('p', {class: 'lead'}, 'It counts as stuck after ' + saga.deadline + '.'),
          saga.scenarios.length > 0 && variants('Scenarios', [['everything', hrefOfSaga(saga), chosen < 0],
              ...saga.scenarios.map((one, i) => [one.name, path('saga', saga.name, String(i + 1)), i === chosen])]),
          sagaPicture(saga, saga.scenarios[chosen]),
          model.sagas.length > 1 && element('p', {}, link('#/saga', 'All sagas'))];
}
