// Which view the address asks for.

const views = [
  ['services', 'Services', servicesView], ['findings', 'Findings', findingsView], ['saga', 'Sagas', sagaView],
  ['event', 'Events', neighbourhoodView], ['matrix', 'Matrix', matrixView], ['participant', 'Contracts', participantView],
  ['rule', 'Rules', ruleView],
].filter(([tab]) => tab !== 'saga' || !model.asyncapi);
// A fourth entry is the address of a view that belongs to another view's tab.
const withoutTab = [
  ['search', 'Search', searchView], ['services', 'Services', groupView, 'group'],
  ['services', 'Services', () => systemView(true), 'messages'], ['findings', 'Findings', cycleView, 'cycle'],
];

function partsOfAddress() {
  try {
    return location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  } catch {
    return [''];  // somebody has typed half an escape
  }
}

function open(focus) {
  const [asked, ...rest] = partsOfAddress();
  const name = asked || (model.sagas.length === 1 ? 'saga' : 'services');
  const [key, title, render] = [...views, ...withoutTab].find(([tab, , , address = tab]) => address === name) || views[0];
  const main = byId('main');
  main.replaceChildren();
  fillElement(main, {'data-view': key}, render(...rest.filter((one) => one !== '')));
  const heading = main.querySelector('h1');
  document.title = (heading ? heading.textContent : title) + ' – Choreography report';
  byId('tabs').replaceChildren(...views.map(([one, text]) =>
      element('a', {href: '#/' + one, 'aria-current': one === key ? 'page' : null}, text)));
  if (!focus) return;
  scrollTo(0, 0);
  main.focus({preventScroll: true});
}

addEventListener('hashchange', () => { if (location.hash !== '#main') open(true); });
startSearch();
open(false);
