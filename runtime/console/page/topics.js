// Topics: how much goes through each, where its queues are, and who consumes it.

import {ask, askRarely} from './ask.js';
import * as changes from './changes.js';
import {flows} from './charts.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {
  choice,
  empty,
  figures,
  filter,
  groupLink,
  heading,
  pager,
  section,
  table,
  tag,
  topicLink,
  totalText,
  unknown,
} from './parts.js';
import {link} from './route.js';
import {age, ago, bytes, count, counted, rate, lagText} from './text.js';

function noTopic(like, all) {
  if (like) return empty(`No topic has “${like}” in its name.`);
  return all ? empty('There is no topic.') : empty('There is no topic yet.', 'A topic holds messages of one kind.');
}

export const topicsPage = {
  title: () => 'Topics',
  load: (fields) => ask('topics', fields),
  draw: ({total, topics, unreachable}, {like, all}) => [
    heading('Topics', totalText(total, 'topic', unreachable), change('New topic', changes.createTopic, 'main')),
    unreachable.map((problem) =>
      h(
        'p',
        {class: 'notice bad', key: problem},
        `${problem}; its traffic is unknown, and topics that only it has may be missing.`,
      ),
    ),
    h(
      'div',
      {class: 'tools'},
      filter('Find a topic'),
      choice('Which topics', 'all', ['Yours', ''], ['With system topics', 'true']),
    ),
    table({
      label: 'Topics',
      rows: topics,
      keyOf: ({topic}) => topic,
      columns: [
        {title: 'Topic', is: 'main', sort: '', cell: ({topic}) => topicLink(topic)},
        {title: 'In/s', is: 'number', sort: 'in', cell: (one) => (one.brokers > 0 ? rate(one.in) : '–')},
        {title: 'Out/s', is: 'number', sort: 'out', cell: (one) => (one.brokers > 0 ? rate(one.out) : '–')},
        {title: 'Queues', is: 'number', sort: 'queues', cell: (one) => (one.brokers > 0 ? count(one.queues) : '–')},
        {title: 'Brokers', is: 'number wide', cell: (one) => count(one.brokers)},
        {
          title: '',
          is: 'wide',
          cell: (one) => one.missingBrokers > 0 && tag('bad', counted(one.missingBrokers, 'broker') + ' missing'),
        },
      ],
      nothing: unreachable.length > 0 ? unknown('topics') : noTopic(like, all),
    }),
    pager(total, 'topics'),
  ],
};

const stored = ({queues}) => queues.reduce((sum, {minOffset, maxOffset}) => sum + maxOffset - minOffset, 0);

const allowed = (perm) => ({6: 'send and consume', 4: 'consume only', 2: 'send only'})[perm & 6] ?? 'nothing';

let measured = {};

/// The page does not wait long for the size, which may come from a slow disk or the tier.
async function loadTopic({topic}) {
  const one = await ask('topic', {topic});
  const measuring = askRarely('topic-size', {topic}).then(
    (size) => (measured = {topic, size}),
    () => (measured = {}),
  );
  await Promise.race([measuring, new Promise((done) => setTimeout(done, 300))]);
  return {...one, size: measured.topic === topic ? measured.size : null};
}

const sizeText = (size) => (size ? `${size.isExact ? '' : 'about '}${bytes(size.bytes)}` : '–');

const totalLimit = ({sizeLimits}) => sizeLimits.reduce((sum, {limitBytes}) => sum + limitBytes, 0);
const countedBytes = (value) => (value < 0 ? 'counting' : bytes(value));

const sizeLimits = (rows) =>
  section(
    'Size limit',
    table({
      label: 'Size limit',
      rows,
      keyOf: ({brokerName}) => brokerName,
      columns: [
        {title: 'Broker', is: 'main', cell: ({brokerName}) => brokerName},
        {title: 'Size', is: 'number', cell: (row) => countedBytes(row.bytes)},
        {title: 'Not consumed', is: 'number', cell: (row) => countedBytes(row.unconsumedBytes)},
        {title: 'Limit', is: 'number', cell: (row) => bytes(row.limitBytes)},
        {
          title: 'At the limit',
          cell: (row) => (row.expiresOldest ? 'the oldest messages expire' : 'sends are refused'),
        },
      ],
    }),
  );

export const topicPage = {
  title: ({topic}) => topic,
  load: loadTopic,
  draw(one, {topic}) {
    const messages = stored(one);
    const queuesOfEach = Math.max(0, ...one.queues.map(({queueId}) => queueId + 1));
    const latest = Math.max(0, ...one.queues.map(({lastStored}) => lastStored));
    const isWhole = one.unreachable.length === 0;
    const partial = (number) => (isWhole ? count(number) : number > 0 ? `at least ${count(number)}` : 'unknown');
    return [
      heading(
        topic,
        'a topic',
        change('Send', () => changes.sendMessage(topic)),
        h('a', {class: 'button', href: link('messages', {topic})}, 'Its messages'),
        change('Change', () => changes.changeTopic(topic, queuesOfEach)),
        change('Delete', () => changes.deleteTopic(topic), 'danger'),
      ),
      one.unreachable.map(({brokerName, problem}) =>
        h('p', {class: 'notice bad', key: brokerName}, `Its queues on ${brokerName} are not listed: ${problem}.`),
      ),
      figures(
        ['In', `${rate(one.in)}/s`],
        ['Out', `${rate(one.out)}/s`],
        ['Stored', partial(messages)],
        ['Size', sizeText(one.size)],
        ['Size limit', one.sizeLimits.length > 0 ? bytes(totalLimit(one)) : isWhole ? 'none' : 'unknown'],
        ['Deduplication', one.deduplicationWindows.join(', ') || 'unknown'],
        ['Type', one.types.join(', ') || 'unknown'],
        ['Retention', one.retentions.join(', ') || 'unknown'],
        ['Newest', ago(latest)],
        ['Queues', partial(one.queues.length)],
      ),
      flows(topic, one.at, one),
      ...(one.sizeLimits.length > 0 ? [sizeLimits(one.sizeLimits)] : []),
      section(
        'Groups that consume it',
        table({
          label: 'Groups',
          rows: one.groups,
          keyOf: ({group}) => group,
          columns: [
            {title: 'Group', is: 'main', cell: ({group}) => groupLink(group)},
            {title: 'Lag', is: 'number', cell: lagText},
            {title: 'Lag time', is: 'number', cell: ({waitingSince}) => age(waitingSince)},
            {title: 'Members', is: 'number', cell: ({members}) => count(members)},
          ],
          nothing: isWhole
            ? empty(
                'No group consumes it.',
                'To try it: ',
                h('code', null, `cafmq consume ${topic} --group NAME --from first`),
              )
            : empty('Its groups are unknown while a broker does not respond.'),
        }),
      ),
      section(
        'Queues',
        table({
          label: 'Queues',
          rows: one.queues,
          keyOf: ({brokerName, queueId}) => `${brokerName}/${queueId}`,
          columns: [
            {
              title: 'Queue',
              is: 'main',
              cell: (queue) =>
                h(
                  'a',
                  {
                    href: link('messages', {
                      topic,
                      broker: queue.brokerName,
                      queue: queue.queueId,
                      offset: Math.max(queue.minOffset, queue.maxOffset - 20),
                    }),
                  },
                  `${queue.brokerName}/${queue.queueId}`,
                ),
            },
            {title: 'Messages', is: 'number', cell: ({minOffset, maxOffset}) => count(maxOffset - minOffset)},
            {
              title: 'Offsets',
              is: 'number wide',
              cell: ({minOffset, maxOffset}) =>
                maxOffset > minOffset ? `${count(minOffset)}–${count(maxOffset - 1)}` : '–',
            },
            {title: 'Oldest', is: 'number wide', cell: ({firstStored}) => ago(firstStored)},
            {title: 'Newest', is: 'number', cell: ({lastStored}) => ago(lastStored)},
            {title: 'Clients may', is: 'wide', cell: ({perm}) => allowed(perm)},
          ],
        }),
      ),
    ];
  },
};
