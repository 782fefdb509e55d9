// Shows the page that the address says, and keeps it up to date.

import {ask} from './ask.js';
import {brokerPage, clusterPage} from './cluster.js';
import {may, openDialog} from './dialog.js';
import {draw, h, restoreFields} from './draw.js';
import {groupPage, groupsPage} from './groups.js';
import {messagesPage} from './message_search.js';
import {deadLettersPage, messagePage} from './messages.js';
import {empty, heading, sentence} from './parts.js';
import {here, link} from './route.js';
import {timersPage} from './scheduled.js';
import {startSearch} from './search.js';
import {accessPage, clientsPage, settingsPage} from './system.js';
import {clockTime, setClock} from './text.js';
import {topicPage, topicsPage} from './topics.js';
import {transactionsPage} from './waiting.js';

/// `load(fields)` asks the node, `draw(answer, fields)` describes the page; `every` this many
/// milliseconds it is asked again.
const pages = {
  '': clusterPage,
  broker: brokerPage,
  topics: topicsPage,
  topic: topicPage,
  groups: groupsPage,
  group: groupPage,
  clients: clientsPage,
  messages: messagesPage,
  message: messagePage,
  'dead-letters': deadLettersPage,
  timers: timersPage,
  transactions: transactionsPage,
  access: accessPage,
  settings: settingsPage,
};

/// What the menu shows: page, name, the key behind g, and pages that belong to it.
const menu = [
  ['', 'Cluster', 'c', 'broker'],
  ['groups', 'Groups', 'g', 'group'],
  ['topics', 'Topics', 't', 'topic'],
  ['messages', 'Messages', 'm', 'message'],
  ['dead-letters', 'Dead letters', 'd'],
  ['timers', 'Timers', 'i'],
  ['transactions', 'Transactions', 'x'],
  ['clients', 'Clients', 'l'],
  ['access', 'Access', 'a'],
  ['settings', 'Settings', 's'],
];

const main = document.getElementById('main');
const nav = document.getElementById('pages');
const menuButton = document.getElementById('menu');
const silence = document.getElementById('silence');
const usualWait = 2_000;

let shown = {address: null, answer: null}; // what is on the page
let turn = 0; // of the latest question: earlier ones come too late
let timer = 0;
let silentSince = 0;

const pageNamed = (name) => (Object.hasOwn(pages, name) ? pages[name] : undefined);

async function refresh() {
  clearTimeout(timer);
  if (document.hidden) return;
  const own = ++turn;
  const {page, fields} = here();
  const wanted = pageNamed(page);
  try {
    const answer = wanted ? await wanted.load(fields) : null;
    if (own !== turn) return;
    if (answer?.at) setClock(answer.at);
    setSilence(null);
    shown = {...shown, answer, page, fields};
    drawPage();
  } catch (problem) {
    if (own !== turn) return;
    showProblem(problem, page, fields);
  }
  timer = setTimeout(refresh, silentSince ? usualWait : (wanted?.every ?? usualWait));
}

/// The node has responded, and refuses the request. Any other status is an outage.
const refusals = {
  400: '',
  401: 'Reload the page to log in again.',
  403: 'The cluster is not affected. Ask for the permission, or log in as another user.',
  404: '',
};

/// During an outage, the last answer stays to be read.
function showProblem(problem, page, fields) {
  if (problem.status === undefined) console.error(problem);
  const isFinal = problem.status in refusals;
  setSilence(isFinal ? null : problem.message);
  const isNew = shown.page !== page || JSON.stringify(shown.fields) !== JSON.stringify(fields);
  if (!isFinal && !isNew && shown.answer !== undefined) return;
  shown = {...shown, answer: undefined, page, fields};
  const advice = isFinal ? refusals[problem.status] : 'What this page would show is unknown.';
  draw(main, heading(pageNamed(page).title(fields)), empty(sentence(problem.message), ...(advice ? [advice] : [])));
  settle(pageNamed(page).title(fields));
}

function setSilence(why) {
  if (!why && silentSince) learnQuietly(); // the node may have been upgraded
  if (!why) silentSince = 0;
  else if (!silentSince) silentSince = Date.now();
  silence.hidden = !why;
  const text = why
    ? `Since ${clockTime(silentSince)}: ${why.replace(/\.$/, '')}. The page shows what was last known, ` +
      'and reconnects automatically.'
    : '';
  if (silence.textContent !== text) silence.textContent = text;
}

function drawPage() {
  const {page, fields, answer} = shown;
  const wanted = pageNamed(page);
  if (answer === undefined) return;
  draw(
    main,
    wanted
      ? wanted.draw(answer, fields)
      : [heading('There is no such page'), empty('The address may be old.', h('a', {href: '#/'}, 'To the cluster'))],
  );
  settle(wanted?.title(fields) ?? 'Not found');
}

/// What follows the first drawing after a navigation.
function settle(title) {
  document.title = `${title} · CafMQ`;
  if (shown.address !== link(shown.page, shown.fields)) return; // the previous page was drawn again
  if (shown.hasStaleFields) restoreFields(main);
  shown.hasStaleFields = false;
  if (shown.isFresh) {
    shown.isFresh = false;
    window.scrollTo(0, 0);
    if (shown.focuses) main.querySelector('h1')?.focus({preventScroll: true});
  }
}

function drawMenu() {
  const {page} = here();
  draw(
    nav,
    h(
      'ul',
      null,
      menu.map(([name, text, , ...more]) =>
        h(
          'li',
          {key: name},
          h('a', {href: link(name), 'aria-current': name === page || more.includes(page) ? 'page' : null}, text),
        ),
      ),
    ),
  );
}

function openMenu(isOpen) {
  menuButton.setAttribute('aria-expanded', String(isOpen));
  document.body.classList.toggle('menu-open', isOpen);
}

/// These fields say what a page is about; the others only narrow or sort it.
const subjectOf = ({page, fields = {}}) =>
  JSON.stringify([page, fields.group, fields.address, fields.id, page === 'topic' && fields.topic]);

/// Another page, or the same with other fields. `refine` sends a plain event, because somebody is typing.
function arrive(event) {
  const now = here();
  shown = {
    ...shown,
    address: link(now.page, now.fields),
    isFresh: subjectOf(now) !== subjectOf(shown),
    focuses: shown.page !== undefined,
    hasStaleFields: event instanceof HashChangeEvent,
  };
  openMenu(false);
  drawMenu();
  refresh();
}

const shortcuts = [
  ['/', 'find a topic, group or message'],
  ['?', 'show these shortcuts'],
  ...menu.map(([, text, key]) => [`g ${key}`, text]),
];

const showKeys = () =>
  openDialog('Keyboard shortcuts', () =>
    h(
      'dl',
      {class: 'facts keys'},
      shortcuts.map(([keys, what]) =>
        h(
          'div',
          {key: keys},
          h(
            'dt',
            null,
            keys.split(' ').map((key) => [h('kbd', null, key), ' ']),
          ),
          h('dd', null, what),
        ),
      ),
    ),
  );

let isAfterG = false;

function onKey(event) {
  const isTyping = event.target.closest('input, textarea, select, dialog');
  if (event.key === 'Escape' && !isTyping && document.body.classList.contains('menu-open')) {
    openMenu(false);
    menuButton.focus();
  }
  if (isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const target = isAfterG && menu.find(([, , key]) => key === event.key);
  isAfterG = event.key === 'g' && !target;
  if (target) location.hash = link(target[0]);
  else if (event.key === '?') showKeys();
  else if (event.key === '/') document.getElementById('find').focus();
  else return;
  event.preventDefault();
}

let version = '';

/// Who looks, and at which version: these pages are of the node that served them.
async function learnSelf() {
  const self = await ask('self');
  if (version && self.version !== version && !document.querySelector('dialog')) return location.reload();
  version = self.version;
  Object.assign(may, {change: self.mayChange, administer: self.mayAdminister});
  document.getElementById('read-only').hidden = self.mayChange;
  drawPage();
}

/// The pages themselves say what is wrong.
const learnQuietly = () => learnSelf().catch(() => {});

startSearch();
learnQuietly();
setInterval(() => document.hidden || learnQuietly(), 30_000); // permissions change
main.addEventListener('input', () => (shown.hasStaleFields = false));
menuButton.onclick = () => openMenu(menuButton.getAttribute('aria-expanded') !== 'true');
document.querySelector('.skip').onclick = (event) => {
  event.preventDefault(); // the address says which page this is
  main.focus();
};
document.getElementById('keys').onclick = showKeys;
document.addEventListener('keydown', onKey);
document.addEventListener('visibilitychange', refresh);
window.addEventListener('hashchange', arrive);
window.addEventListener('changed', refresh);
window.addEventListener('resize', drawPage);
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', drawPage);
arrive();
