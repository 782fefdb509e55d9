// Single messages: with their state, and dead letters.

import {ask} from './ask.js';
import {discardDeadLetters, redeliverMessage, resendDeadLetters, resolveTransaction} from './delivery_changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {box, findForm, messageBody} from './message_parts.js';
import {gapNotices, nothingListed, orProblem, pageLinks, problemNotice} from './paging.js';
import {
  action,
  choice,
  empty,
  facts,
  groupLink,
  heading,
  lacking,
  section,
  table,
  tag,
  topicLink,
  unknown,
} from './parts.js';
import {link} from './route.js';
import {sendMessage} from './send_changes.js';
import {at, bytes, count, counted, until} from './text.js';
import {recallMessage} from './timer_changes.js';

/// Saves the body as a file, whatever it holds.
function download({msgId, body, bodyBase64}) {
  const data = bodyBase64 === undefined ? body : Uint8Array.from(atob(bodyBase64), (letter) => letter.charCodeAt(0));
  const file = document.createElement('a');
  file.href = URL.createObjectURL(new Blob([data]));
  file.download = msgId;
  file.click();
  URL.revokeObjectURL(file.href);
}

const sendStates = {
  STORED: ['good', 'stored'],
  SCHEDULED: ['warn', 'scheduled'],
  RECALLED: ['plain', 'recalled'],
  OPEN: ['warn', 'open transaction'],
  PARKED: ['bad', 'parked transaction'],
  COMMITTED: ['good', 'committed'],
  ROLLED_BACK: ['plain', 'rolled back'],
  UNKNOWN: ['plain', 'unknown'],
};

const groupStates = {
  WAITS: ['warn', 'waiting'],
  IN_FLIGHT: ['warn', 'in flight'],
  CONSUMED: ['good', 'consumed'],
  COMES_AGAIN: ['warn', 'retrying'],
  GIVEN_UP: ['bad', 'dead letter'],
  RESENT: ['warn', 'resent'],
  SKIPPED: ['plain', 'skipped'],
  FILTERED: ['plain', 'filtered out'],
  OTHER_LANE: ['plain', 'in another lane'],
  PASSED: ['plain', 'unknown'],
  UNKNOWN: ['plain', 'unknown'],
};

// The broker's sentence names a command, and the page has buttons for that.
const deadLetterDetails = ({detail}) => detail ?? 'waits until it is resent or discarded';

const deadLetterActions = (group, id) =>
  h(
    'span',
    {class: 'actions'},
    change('Resend', () => resendDeadLetters(group, {id})),
    change('Discard', () => discardDeadLetters(group, {id})),
  );

function groupsOf({msgId, topic, state, message, groups, unreachable}) {
  const actionOf = (one) => {
    if (one.hasDeadLetter) return deadLetterActions(one.group, msgId);
    const isOver = ['CONSUMED', 'SKIPPED', 'PASSED'].includes(one.state) && message.topic === topic;
    return isOver && change('Redeliver', () => redeliverMessage(topic, msgId, one.group));
  };
  const isWaiting = ['SCHEDULED', 'OPEN', 'PARKED'].includes(state);
  const none =
    message.topic === topic
      ? empty('No group consumes this topic.')
      : empty(isWaiting ? 'No group can get it before it reaches its topic.' : 'It is not in its topic.');
  return table({
    label: 'Groups',
    isStacked: true,
    rows: groups,
    keyOf: ({group}) => group,
    columns: [
      {title: 'Group', is: 'main', cell: ({group}) => groupLink(group)},
      {title: 'State', cell: (one) => tag(...(groupStates[one.state] ?? ['plain', one.state]))},
      {
        title: 'Details',
        is: 'long',
        cell: (one) => [
          one.state === 'GIVEN_UP' ? deadLetterDetails(one) : one.what,
          one.due > 0 && ['; next delivery ', until(one.due)],
        ],
      },
      {title: '', cell: actionOf},
    ],
    nothing: unreachable.length > 0 ? unknown('groups') : none,
  });
}

export const messagePage = {
  title: ({id}) => `Message ${id}`,
  every: 5_000,
  load: (fields) => ask('message', fields),
  draw(life) {
    const {message: one, topic, state, moments} = life;
    const {brokerName, queueId, queueOffset} = one;
    const isInTopic = one.topic === topic;
    const around = {topic, broker: brokerName, queue: queueId, offset: Math.max(queueOffset - 10, 0)};
    const isUndecided = state === 'OPEN' || state === 'PARKED';
    return [
      heading(
        'Message',
        h('code', null, one.msgId),
        life.canBeRecalled && change('Recall', () => recallMessage(life)),
        isUndecided && change('Commit', () => resolveTransaction(life, 'commit')),
        isUndecided && change('Roll back', () => resolveTransaction(life, 'rollback')),
        !one.bodyProblem && change('Send a copy', () => sendMessage(topic, one)),
        !one.bodyProblem && action('Download', () => download(one)),
        isInTopic && h('a', {class: 'button', href: link('messages', around)}, 'Messages around it'),
      ),
      lacking(life.unreachable, 'states'),
      facts([
        ['Topic', topicLink(topic)],
        ['State', [tag(...sendStates[state]), life.detail && ` ${life.detail}`]],
        life.due > 0 && [state === 'SCHEDULED' ? 'Due' : 'Was due', at(life.due)],
        isUndecided && ['Producers', groupLink(life.producerGroup)],
        isUndecided && ['Checks', count(life.checks)],
        life.nextCheck > 0 && ['Next check', until(life.nextCheck)],
        ['Stored', at(one.storeTimestamp)],
        isInTopic && ['Position', `queue ${brokerName}/${queueId}, offset ${count(queueOffset)}`],
        ['Keys', one.keys],
        ['Tag', one.tags],
        ['Sent from', one.bornHost],
        ['Failures', one.reconsumeTimes > 0 ? counted(one.reconsumeTimes, 'time') : ''],
      ]),
      section('Body', messageBody(one)),
      section('Consumption by group', groupsOf(life)),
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

export const deadLettersPage = {
  title: ({group}) => (group ? `Dead letters of ${group}` : 'Dead letters'),
  every: 5_000,
  load: (fields) => (fields.group ? orProblem(ask('dead-letters', fields)) : ask('dead-letters')),
  draw: (found, fields) => (fields.group ? deadLettersOf(found, fields) : deadLetterCounts(found)),
};

const deadLetterCounts = ({groups, unreachable}) => [
  heading('Dead letters', 'Messages that exhausted their retries.'),
  lacking(unreachable, 'dead letters'),
  table({
    label: 'Groups',
    rows: groups,
    keyOf: (one) => one.group,
    columns: [
      {title: 'Group', is: 'main', cell: ({group}) => h('a', {href: link('dead-letters', {group})}, group)},
      {title: 'Wait', is: 'number', cell: ({waiting}) => count(waiting)},
      {title: 'Resent', is: 'number', cell: ({resent}) => count(resent)},
      {title: 'Discarded', is: 'number wide', cell: ({discarded}) => count(discarded)},
      {title: '', cell: ({group, waiting}) => waiting > 0 && change('Resend', () => resendDeadLetters(group))},
    ],
    nothing: unreachable.length > 0 ? unknown('dead letters') : empty('No group has dead letters.'),
  }),
];

const deadLetterForm = (fields) =>
  findForm(
    (form) => {
      const typed = [...new FormData(form)].map(([name, value]) => [name, value.trim()]);
      location.hash = link('dead-letters', {...fields, ...Object.fromEntries(typed), after: ''});
    },
    box('key', 'Key or message id', {value: fields.key ?? ''}),
    box('tags', 'Tags', {value: fields.tags ?? '', placeholder: 'paid || shipped'}),
    box('filter', 'SQL condition', {value: fields.filter ?? '', placeholder: 'price > 10'}),
  );

const deadLetterColumns = (group) => [
  {title: 'Dead since', cell: ({storeTimestamp}) => at(storeTimestamp)},
  {
    title: 'Message',
    is: 'main long',
    cell: (one) =>
      h(
        'a',
        {href: link('message', {id: one.offsetMsgId, topic: one.from})},
        one.body || `${bytes(one.bodyBytes)}, not text`,
      ),
  },
  {title: 'From', cell: ({from}) => from && topicLink(from)},
  {title: 'Keys', cell: ({keys}) => keys},
  {
    title: '',
    cell: ({state, offsetMsgId}) =>
      state === 'WAITING' ? deadLetterActions(group, offsetMsgId) : tag('plain', state.toLowerCase()),
  },
];

function deadLettersOf(page, fields) {
  const {group, key, tags, filter} = fields;
  const {waiting = 0, resent, discarded} = page.counts ?? {};
  const isFiltered = Boolean(key || tags || filter);
  const which = isFiltered ? ' matches' : '';
  return [
    heading(
      ['Dead letters of ', groupLink(group)],
      page.counts &&
        `${page.isIncomplete ? 'At least ' : ''}${count(waiting)} waiting, ${count(resent)} resent, ` +
          `${count(discarded)} discarded`,
      waiting > 0 && change(`Resend${which}`, () => resendDeadLetters(group, {key, tags, filter}), 'main'),
      waiting > 0 && change(`Discard${which}`, () => discardDeadLetters(group, {key, tags, filter})),
    ),
    deadLetterForm(fields),
    choice('Which', 'resent', ['Waiting', ''], ['Including resent and discarded', 'true']),
    problemNotice(page),
    gapNotices(page),
    !page.problem && [
      table({
        label: 'Dead letters',
        isStacked: true,
        rows: page.messages,
        keyOf: ({offsetMsgId}) => offsetMsgId,
        columns: deadLetterColumns(group),
        nothing: nothingListed(page, empty(isFiltered ? 'No dead letter matches.' : 'No dead letters are waiting.')),
      }),
      pageLinks(page),
    ],
  ];
}
