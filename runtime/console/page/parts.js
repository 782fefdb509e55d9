// What several pages are made of.

import {h} from './draw.js';
import {here, link, linkHere, refine} from './route.js';
import {count, counted} from './text.js';

const marks = {bad: '▲', warn: '◆', good: '✓', plain: ''};

/// A word with a colour and a sign, since not everybody sees colours.
export const tag = (kind, text, title) =>
  h('span', {class: `tag ${kind}`, title}, marks[kind] && h('span', {'aria-hidden': 'true'}, `${marks[kind]} `), text);

export const groupLink = (group) => h('a', {href: link('group', {group})}, group);
export const topicLink = (topic) => h('a', {href: link('topic', {topic})}, topic);

/// The heading of a page, with what can be done there. `actions`: see `action`.
export const heading = (title, about, ...actions) =>
  h(
    'header',
    {class: 'heading'},
    h('div', null, h('h1', {tabindex: '-1'}, title), about && h('p', {class: 'soft'}, about)),
    h('div', {class: 'actions'}, actions),
  );

/// A button that opens a question or does something harmless.
export const action = (text, onclick, kind = '') => h('button', {type: 'button', class: kind, onclick}, text);

export const section = (title, ...parts) =>
  h('section', {key: title, 'aria-label': title}, h('h2', null, title), parts);

/// The same with links beside the title.
export const sectionWith = (title, links, ...parts) =>
  h('section', {key: title, 'aria-label': title}, h('div', {class: 'tools'}, h('h2', null, title), links), parts);

/// Figures that count most: [[name, value, about], ...].
export const figures = (...list) =>
  h(
    'dl',
    {class: 'figures'},
    list
      .filter(Boolean)
      .map(([name, value, kind = '']) => h('div', {key: name, class: kind}, h('dt', null, name), h('dd', null, value))),
  );

/// Names and values, one below the other.
export const facts = (list) =>
  h(
    'dl',
    {class: 'facts'},
    list
      .filter((one) => one && one[1] !== '' && one[1] !== undefined)
      .map(([name, value]) => h('div', {key: name}, h('dt', null, name), h('dd', null, value))),
  );

/// What there is when there is nothing, and what to do then.
export const empty = (what, ...next) =>
  h('div', {class: 'empty'}, h('p', null, what), next.length > 0 && h('p', {class: 'soft'}, next));

/// In place of `empty`, when some brokers could not be asked. `what`: "groups".
export const unknown = (what) => empty(`The ${what} are unknown, because not all brokers respond.`);

/// How many there are, or at least. `problems`: as for `lacking`.
export function totalText(total, noun, problems) {
  if (problems.length === 0) return counted(total, noun);
  return total === 0 ? 'an unknown number' : `at least ${counted(total, noun)}`;
}

/// With a capital letter and a full stop.
export const sentence = (text) => `${text[0].toUpperCase()}${text.slice(1)}${text.endsWith('.') ? '' : '.'}`;

/// Says that a page lacks what some brokers have, since they do not answer. `problems`: a sentence for each.
export const lacking = (problems, what) =>
  problems.map((problem) => h('p', {class: 'notice bad', key: problem}, `${problem}; its ${what} are not listed.`));

/// `columns`: {title, cell(row), is: 'number' | 'wide' | 'main', sort}. `sort` is what the address says when
/// the table is sorted by it; '' is the usual order. `keyOf` names a row.
/// On a small screen, each `wide` cell gets a line below its row. `isStacked`: on a phone each row is a card.
export function table({label, columns, rows, keyOf, nothing, isStacked}) {
  if (rows.length === 0) return nothing ?? empty('Nothing here.');
  const sorted = here().fields.sort ?? '';
  const narrow = columns.filter(({is}) => !is?.includes('wide')).length;
  const kind = ['table', isStacked && 'stacked', narrow < columns.length && 'folded'].filter(Boolean).join(' ');
  return h(
    'div',
    {class: kind, key: label, tabindex: '-1', style: {'--narrow-columns': narrow}},
    h(
      'table',
      null,
      h('caption', {class: 'unseen'}, label),
      h(
        'thead',
        null,
        h(
          'tr',
          null,
          columns.map((column) => headOf(column, sorted)),
        ),
      ),
      h(
        'tbody',
        null,
        rows.map((row) =>
          h(
            'tr',
            {key: keyOf(row), class: row.rowClass},
            columns.map(({is, cell, title}) => {
              const given = {class: is, 'data-title': title};
              return is?.includes('main') ? h('th', {scope: 'row', ...given}, cell(row)) : h('td', given, cell(row));
            }),
          ),
        ),
      ),
    ),
  );
}

function headOf({title, is, sort}, sorted) {
  if (sort === undefined) return h('th', {scope: 'col', class: is}, title);
  const isSorted = sort === sorted;
  return h(
    'th',
    {scope: 'col', class: is, 'aria-sort': isSorted ? (is?.includes('number') ? 'descending' : 'ascending') : null},
    h(
      'a',
      {href: linkHere({sort, from: ''}), title: `Sort by ${title.toLowerCase()}`},
      title,
      isSorted && h('span', {'aria-hidden': 'true'}, is?.includes('number') ? ' ↓' : ' ↑'),
    ),
  );
}

const rowsOfPage = 200; // as the node gives them

/// "201–400 of 10,000", and the way to the others.
export function pager(total, noun) {
  const from = Number(here().fields.from ?? 0);
  if (total <= rowsOfPage && from === 0) return null;
  const to = Math.min(from + rowsOfPage, total);
  return h(
    'nav',
    {class: 'pager', 'aria-label': `More ${noun}`},
    from > 0 && h('a', {href: linkHere({from: Math.max(from - rowsOfPage, 0) || ''})}, '← Before'),
    h('span', null, `${count(from + 1)}–${count(to)} of ${count(total)} ${noun}`),
    to < total && h('a', {href: linkHere({from: to})}, 'Next →'),
  );
}

let typing = 0;

/// A box that narrows the list of this page while somebody types.
export const filter = (label, field = 'like') =>
  h(
    'label',
    {class: 'filter', key: `filter ${field}`},
    h('span', {class: 'unseen'}, label),
    h('input', {
      type: 'search',
      placeholder: label,
      value: here().fields[field] ?? '',
      autocomplete: 'off',
      spellcheck: 'false',
      oninput: (event) => {
        clearTimeout(typing);
        const text = event.target.value;
        typing = setTimeout(() => refine({[field]: text, from: ''}), 150);
      },
    }),
  );

/// Links of which one is chosen: [[text, fields], ...].
export const choice = (label, field, ...list) =>
  h(
    'nav',
    {class: 'choice', 'aria-label': label},
    list.map(([text, value]) =>
      h(
        'a',
        {
          href: linkHere({[field]: value, from: '', after: ''}),
          'aria-current': (here().fields[field] ?? '') === value ? 'true' : null,
        },
        text,
      ),
    ),
  );
