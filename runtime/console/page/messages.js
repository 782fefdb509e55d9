// Single messages: found, with their life, and dead letters.

import {ask, askRarely, forgetAnswer} from './ask.js';
import * as changes from './changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {action, choice, empty, facts, groupLink, heading, lacking, section, table, tag, topicLink} from './parts.js';
import {box, localTime, messageBody, messageTable, utcTime} from './message_parts.js';
import {link, linkHere} from './route.js';
import {at, bytes, count, counted} from './text.js';
import {scheduledTable} from './waiting.js';

const isId = (text) => /^([0-9A-F]{32}|[0-9A-F]{40}|[0-9A-F]{56})$/i.test(text);

/// What the form says, as the address of its answer.
function addressOf(form) {
  const values = Object.fromEntries(new FormData(form));
  const key = values.key.trim();
  if (isId(key)) return link('message', {id: key, topic: values.topic});
  const [broker, queue] = values.queue.includes('/') ? values.queue.split('/') : ['', values.queue];
  return link('messages', {
    topic: values.topic,
    key,
    begin: utcTime(values.begin),
    end: utcTime(values.end),
    broker,
    queue,
    offset: queue && (values.offset || '0'),
    tags: values.tags.trim(),
    filter: values.filter.trim(),
    text: values.text,
  });
}

function searchForm(fields, topics) {
  const queue = fields.broker ? `${fields.broker}/${fields.queue}` : (fields.queue ?? '');
  return h(
    'form',
    {
      class: 'search',
      role: 'search',
      onsubmit: (event) => {
        event.preventDefault();
        forgetAnswer();
        const before = location.hash;
        location.hash = addressOf(event.target);
        if (location.hash === before) window.dispatchEvent(new Event('hashchange'));
      },
    },
    box('topic', 'Topic', {list: 'topics', value: fields.topic ?? ''}),
    h(
      'datalist',
      {id: 'topics'},
      topics.map(({topic}) => h('option', {value: topic, key: topic})),
    ),
    box('key', 'Key or message id', {value: fields.key ?? ''}),
    box('tags', 'Tags', {value: fields.tags ?? '', placeholder: 'paid || shipped'}),
    box('filter', 'SQL condition', {value: fields.filter ?? '', placeholder: 'price > 10'}),
    box('text', 'Body contains', {value: fields.text ?? ''}),
    box('begin', 'Stored from', {type: 'datetime-local', step: '1', value: localTime(fields.begin)}),
    box('end', 'until', {type: 'datetime-local', step: '1', value: localTime(fields.end)}),
    box('queue', 'Queue', {value: queue, placeholder: 'broker-a/0'}),
    box('offset', 'Offset', {type: 'number', min: '0', value: fields.offset ?? ''}),
    h('button', {type: 'submit', class: 'main'}, 'Find'),
  );
}

const atOnce = 100; // as many as the node finds

function others({queue, offset}, {messages}) {
  if (queue === undefined) return null;
  const first = Number(offset ?? 0);
  const place = (to) => ({...Object.fromEntries(new URLSearchParams(location.hash.split('?')[1])), offset: to});
  return h(
    'nav',
    {class: 'pager', 'aria-label': 'More messages'},
    first > 0 && h('a', {href: link('messages', place(Math.max(first - atOnce, 0)))}, '← Older'),
    messages.length === atOnce && h('a', {href: link('messages', place(first + atOnce))}, 'Newer →'),
  );
}

const isFiltered = ({tags, filter, text}) => Boolean(tags || filter || text);

/// A wrong filter is shown below the form, where it can be corrected.
function find(fields) {
  if (!isFiltered(fields)) return ask('messages', fields);
  return askRarely('messages', fields).catch((problem) => {
    if (problem.status !== 400) throw problem;
    return {messages: [], problem: problem.message};
  });
}

/// How far a search with a filter has come, and the way to go on.
const progress = ({before}, {examined, next, reached, unreachable}) => [
  unreachable.map((name) =>
    h('p', {class: 'notice bad', key: name}, `${name} does not respond; its messages are not searched.`),
  ),
  h(
    'nav',
    {class: 'pager', 'aria-label': 'More messages'},
    before && h('a', {href: linkHere({before: ''})}, '← Newest'),
    h(
      'span',
      null,
      `Searched ${counted(examined, 'message')}`,
      next ? reached <= Number.MAX_SAFE_INTEGER && [', back to ', at(reached)] : ', back to the beginning',
    ),
    next && h('a', {href: linkHere({before: next})}, 'Search older →'),
  ),
];

export const messagesPage = {
  title: ({topic}) => (topic ? `Messages of ${topic}` : 'Messages'),
  every: 5_000,
  async load(fields) {
    const [{topics}, found, scheduled] = await Promise.all([
      ask('topics', {sort: 'in'}),
      fields.topic ? find(fields) : {messages: []},
      fields.topic && fields.key ? ask('delayed', {topic: fields.topic, key: fields.key}) : {messages: []},
    ]);
    return {topics, found, scheduled: scheduled.messages};
  },
  draw({topics, found, scheduled}, fields) {
    const isNewest = !fields.key && !fields.begin && !fields.end && fields.queue === undefined && !isFiltered(fields);
    const kind = scheduled.length > 0 ? 'delivered message' : 'message';
    const none = found.next ? 'No match so far.' : `No ${kind} matches.`;
    return [
      heading(
        'Messages',
        fields.topic && isNewest ? ['The newest of ', topicLink(fields.topic)] : '',
        change('Send', () => changes.sendMessage(fields.topic)),
      ),
      searchForm(fields, topics),
      found.problem && h('p', {class: 'notice bad', role: 'alert'}, found.problem),
      lacking(found.missing ?? [], 'messages'),
      fields.topic
        ? !found.problem && messageTable(found.messages, empty(isNewest ? `${fields.topic} has no messages yet.` : none))
        : empty(
            'Choose a topic:',
            topics.slice(0, 12).map(({topic}) => [h('a', {href: link('messages', {topic}), key: topic}, topic), ' ']),
          ),
      scheduled.length > 0 && section('Scheduled', scheduledTable(scheduled)),
      found.examined === undefined ? others(fields, found) : progress(fields, found),
    ];
  },
};

/// Saves the body as a file, whatever it holds.
function download({msgId, body, bodyBase64}) {
  const data = bodyBase64 === undefined ? body : Uint8Array.from(atob(bodyBase64), (letter) => letter.charCodeAt(0));
  const file = document.createElement('a');
  file.href = URL.createObjectURL(new Blob([data]));
  file.download = msgId;
  file.click();
  URL.revokeObjectURL(file.href);
}

const states = {
  WAITS: ['warn', 'waits'],
  CONSUMED: ['good', 'consumed'],
  COMES_AGAIN: ['warn', 'retrying'],
  GIVEN_UP: ['bad', 'dead letter'],
  FILTERED: ['plain', 'filtered out'],
  OTHER_LANE: ['plain', 'in another lane'],
  PASSED: ['', 'passed'],
};

export const messagePage = {
  title: ({id}) => `Message ${id}`,
  every: 5_000,
  load: (fields) => ask('message', fields),
  draw({message: one, moments, groups}) {
    const {brokerName, queueId, queueOffset, topic} = one;
    const around = {topic, broker: brokerName, queue: queueId, offset: Math.max(queueOffset - 10, 0)};
    const canCopy = one.body !== undefined && !one.body.includes('\n') && !topic.startsWith('%');
    return [
      heading(
        'Message',
        h('code', null, one.msgId),
        canCopy &&
          change('Send a copy', () => changes.sendMessage(topic, {body: one.body, tag: one.tags, key: one.keys})),
        !one.bodyProblem && action('Download', () => download(one)),
        h('a', {class: 'button', href: link('messages', around)}, 'Messages around it'),
      ),
      facts([
        ['Topic', topicLink(topic)],
        ['Stored', at(one.storeTimestamp)],
        ['Position', `queue ${brokerName}/${queueId}, offset ${count(queueOffset)}`],
        ['Keys', one.keys],
        ['Tag', one.tags],
        ['Sent from', one.bornHost],
        ['Failures', one.reconsumeTimes > 0 ? counted(one.reconsumeTimes, 'time') : ''],
      ]),
      section('Body', messageBody(one)),
      section(
        'Consumption by group',
        table({
          label: 'Groups',
          rows: groups,
          keyOf: ({group}) => group,
          columns: [
            {title: 'Group', is: 'main', cell: ({group}) => groupLink(group)},
            {title: 'State', cell: ({state}) => tag(...(states[state] ?? ['plain', state]))},
            {title: '', is: 'wide', cell: ({what}) => what.includes('failed') && what},
          ],
          nothing: empty('No group consumes this topic.'),
        }),
      ),
      section(
        'History',
        h(
          'ol',
          {class: 'events'},
          moments.map(({at: time, who, what}, i) =>
            h('li', {key: i}, at(time), h('span', null, h('b', null, who), ` ${what}`)),
          ),
        ),
        h('p', {class: 'soft'}, 'With enableTrace, clients also report when they sent and consumed it.'),
      ),
      section('Properties', facts(Object.entries(one.properties))),
    ];
  },
};

const resent = (fields) => ask('dead-letters', fields);

export const deadLettersPage = {
  title: ({group}) => (group ? `Dead letters of ${group}` : 'Dead letters'),
  every: 5_000,
  async load(fields) {
    const [all, list] = await Promise.all([ask('dead-letters'), fields.group ? resent(fields) : null]);
    return {all: all.groups, unreachable: all.unreachable, list};
  },
  draw: ({all, unreachable, list}, {group}) =>
    group
      ? lettersOf(group, all, list)
      : [
          heading('Dead letters', 'Messages that exhausted their retries.'),
          lacking(unreachable, 'dead letters'),
          table({
            label: 'Groups',
            rows: all,
            keyOf: (one) => one.group,
            columns: [
              {
                title: 'Group',
                is: 'main',
                cell: (one) => h('a', {href: link('dead-letters', {group: one.group})}, one.group),
              },
              {title: 'Wait', is: 'number', cell: ({waiting}) => count(waiting)},
              {title: 'Resent', is: 'number', cell: (one) => count(one.resent)},
              {
                title: '',
                cell: (one) =>
                  one.waiting > 0 && change('Resend', () => changes.resendDeadLetters(one.group, one.waiting)),
              },
            ],
            nothing: empty('No group has dead letters.'),
          }),
        ],
};

function lettersOf(group, all, {messages}) {
  const {waiting = 0, resent: again = 0} = all.find((one) => one.group === group) ?? {};
  return [
    heading(
      ['Dead letters of ', groupLink(group)],
      `${count(waiting)} waiting, ${count(again)} resent`,
      waiting > 0 && change('Resend', () => changes.resendDeadLetters(group, waiting), 'main'),
    ),
    choice('Which', 'resent', ['Waiting', ''], ['Including resent', 'true']),
    table({
      label: 'Dead letters',
      rows: messages,
      keyOf: ({offsetMsgId}) => offsetMsgId,
      columns: [
        {title: 'Dead since', cell: ({storeTimestamp}) => at(storeTimestamp)},
        {
          title: 'Message',
          is: 'main long',
          cell: (one) =>
            h(
              'a',
              {href: link('message', {id: one.offsetMsgId, topic: one.topic})},
              one.body || `${bytes(one.bodyBytes)}, not text`,
            ),
        },
        {title: 'From', cell: ({from}) => from && topicLink(from)},
        {title: 'Keys', is: 'wide', cell: ({keys}) => keys},
      ],
      nothing: empty('No dead letters are waiting.'),
    }),
  ];
}
