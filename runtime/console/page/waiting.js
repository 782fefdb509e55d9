// What waits: messages for their time, and half messages for the end of their transaction.

import {ask} from './ask.js';
import * as changes from './changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {box, localTime, utcTime} from './message_parts.js';
import {choice, empty, groupLink, heading, lacking, section, table, topicLink} from './parts.js';
import {link} from './route.js';
import {age, count, counted, until} from './text.js';

export const scheduledTable = (messages, nothing) =>
  table({
    label: 'Scheduled messages',
    isStacked: true,
    rows: messages,
    keyOf: ({offsetMsgId}) => offsetMsgId,
    columns: [
      {title: 'Delivery', cell: ({due}) => until(due)},
      {
        title: 'Message',
        is: 'main long',
        cell: (one) =>
          h('a', {href: link('message', {id: one.offsetMsgId, topic: one.waitsIn})}, one.body || 'not text'),
      },
      {title: 'To', cell: ({topic}) => topicLink(topic)},
      {title: 'Keys', is: 'wide', cell: ({keys}) => keys},
      {title: '', cell: (one) => one.canBeRecalled && change('Recall', () => changes.recallMessage(one))},
    ],
    nothing,
  });

const timersForm = (fields) =>
  h(
    'form',
    {
      class: 'search',
      role: 'search',
      onsubmit: (event) => {
        event.preventDefault();
        const {topic, key, begin, end} = Object.fromEntries(new FormData(event.target));
        const times = {begin: utcTime(begin), end: utcTime(end)};
        location.hash = link('timers', {...fields, topic: topic.trim(), key: key.trim(), ...times});
      },
    },
    box('topic', 'Topic', {value: fields.topic ?? ''}),
    box('key', 'Key or message id', {value: fields.key ?? ''}),
    box('begin', 'Due from', {type: 'datetime-local', step: '1', value: localTime(fields.begin)}),
    box('end', 'until', {type: 'datetime-local', step: '1', value: localTime(fields.end)}),
    h('button', {type: 'submit', class: 'main'}, 'Find'),
  );

const recallByKey = ({topic, key}) => ({
  title: `Recall all messages with the key ${key}?`,
  verb: 'Recall them',
  danger: true,
  about: `They will never be delivered to ${topic}, whenever they are due.`,
  command: () => ['message', 'recall', `--topic=${topic}`, `--key=${key}`],
});

export const timersPage = {
  title: () => 'Timers',
  every: 5_000,
  load: (fields) => ask('delayed', fields),
  draw: ({total, messages, hasMore, isPartial, unreachable}, fields) => [
    heading(
      'Timers',
      `${counted(total, 'message is', 'messages are')} scheduled for delivery`,
      Boolean(fields.topic && fields.key) &&
        messages.some(({canBeRecalled}) => canBeRecalled) &&
        change('Recall by key', () => recallByKey(fields)),
    ),
    lacking(unreachable, 'messages'),
    timersForm(fields),
    isPartial
      ? h('p', {class: 'soft'}, 'Only the oldest were searched. Search by key, or run: cafmq message scheduled')
      : hasMore && h('p', {class: 'soft'}, `These are the next ${count(messages.length)}.`),
    choice('Which', 'retries', ['Scheduled', ''], ['With retries of failed messages', 'true']),
    scheduledTable(
      messages,
      fields.topic || fields.key || fields.begin || fields.end
        ? empty('No scheduled message matches.')
        : empty('No messages are scheduled.', 'To schedule one: ', h('code', null, 'cafmq produce TOPIC --delay 90s')),
    ),
  ],
};

const transactionColumns = (isParked) => [
  {title: 'Open for', is: 'number', cell: ({since}) => age(since)},
  {title: 'Topic', is: 'main', cell: ({topic}) => topicLink(topic)},
  {title: 'Producers', is: 'wide', cell: ({producerGroup}) => groupLink(producerGroup)},
  {title: 'Checks', is: 'number wide', cell: ({checks}) => count(checks)},
  {title: 'Next check', is: 'wide', cell: ({nextCheck}) => (isParked ? 'none' : until(nextCheck))},
  {
    title: '',
    cell: (one) =>
      h(
        'span',
        {class: 'actions'},
        h('a', {class: 'button', href: link('message', {id: one.msgId})}, 'Inspect'),
        change('Commit', () => changes.resolveTransaction(one, 'commit')),
        change('Roll back', () => changes.resolveTransaction(one, 'rollback')),
      ),
  },
];

export const transactionsPage = {
  title: () => 'Transactions',
  load: () => ask('transactions'),
  draw({total, open, parked, unreachable}) {
    const keyOf = ({msgId}) => msgId;
    return [
      heading('Transactions', `${counted(total, 'message is', 'messages are')} waiting for a commit or rollback`),
      lacking(unreachable, 'transactions'),
      table({
        label: 'Open transactions',
        isStacked: true,
        rows: open,
        keyOf,
        columns: transactionColumns(false),
        nothing: empty('No transaction is open.'),
      }),
      parked.length > 0 &&
        section(
          'Parked',
          h('p', {class: 'soft'}, 'No producer reported their outcome. You can still resolve them.'),
          table({
            label: 'Parked transactions',
            isStacked: true,
            rows: parked,
            keyOf,
            columns: transactionColumns(true),
          }),
        ),
    ];
  },
};
