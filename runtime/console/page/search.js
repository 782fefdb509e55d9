// The box at the top: it finds topics, groups and messages from everywhere.

import {ask} from './ask.js';
import {draw, h} from './draw.js';
import {link} from './route.js';

const box = document.getElementById('find');
const list = document.getElementById('found');
const foundMax = 6;
let found = [],
  foundFor = '', // the text that `found` belongs to
  problem = '',
  chosen = 0,
  waits = 0;

const looksLikeId = (text) => /^[0-9A-F]{16,}$/i.test(text);

async function look(text) {
  let failure = '';
  const [topics, groups] = await Promise.all([
    ask('topics', {like: text, sort: 'length'}),
    ask('groups', {like: text, sort: 'length'}),
  ]).catch(({message}) => {
    failure = `Cannot search: ${message}.`;
    return [{topics: []}, {groups: []}];
  });
  if (text !== box.value.trim() || text === foundFor) return;
  [foundFor, problem] = [text, failure];
  const nearest = (names) => [...new Set(names)].slice(0, foundMax);
  found = [
    ...(looksLikeId(text) ? [{kind: 'Message', name: text, href: link('messages', {key: text})}] : []),
    ...nearest(groups.groups.map(({group}) => group)).map((name) => ({
      kind: 'Group',
      name,
      href: link('group', {group: name}),
    })),
    ...nearest(topics.topics.map(({topic}) => topic)).map((name) => ({
      kind: 'Topic',
      name,
      href: link('topic', {topic: name}),
    })),
  ];
  chosen = 0;
  show();
}

function show() {
  const isOpen = box.value.trim() !== '' && document.activeElement === box;
  const note = box.value.trim() === foundFor ? problem || 'Nothing found.' : 'Searching…';
  list.hidden = !isOpen;
  box.setAttribute('aria-expanded', String(isOpen));
  if (isOpen && found.length > 0) box.setAttribute('aria-activedescendant', `found-${chosen}`);
  else box.removeAttribute('aria-activedescendant');
  draw(
    list,
    found.length === 0
      ? h('li', {class: 'soft', role: 'option', 'aria-disabled': 'true'}, note)
      : found.map(({kind, name, href}, i) =>
          h(
            'li',
            {
              key: `${kind} ${name}`,
              id: `found-${i}`,
              role: 'option',
              'aria-selected': String(i === chosen),
              onmousedown: (event) => {
                // before the box loses the focus
                event.preventDefault();
                go(href);
              },
            },
            h('span', {class: 'soft'}, kind),
            ' ',
            name,
          ),
        ),
  );
}

function clear() {
  clearTimeout(waits);
  box.value = foundFor = '';
  found = [];
  show();
}

function go(href) {
  location.hash = href;
  box.blur();
  clear();
}

/// Enter can come before the results of what was typed.
async function goToChosen() {
  const text = box.value.trim();
  if (text !== foundFor) await look(text);
  if (text === box.value.trim() && found[chosen]) go(found[chosen].href);
}

function onKey(event) {
  if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
    event.preventDefault();
    chosen = (chosen + (event.key === 'ArrowDown' ? 1 : -1) + found.length) % Math.max(found.length, 1);
    show();
  } else if (event.key === 'Enter' && box.value.trim() !== '') {
    goToChosen();
  } else if (event.key === 'Escape') {
    box.blur();
    clear();
  }
}

export function startSearch() {
  box.oninput = () => {
    clearTimeout(waits);
    const text = box.value.trim();
    if (text !== foundFor) [found, foundFor] = [[], ''];
    show();
    if (text !== '') waits = setTimeout(() => look(text), 120);
  };
  box.onkeydown = onKey;
  box.onfocus = show;
  box.onblur = show;
  window.addEventListener('popstate', clear);
}
