// What waits: messages for their time, and half messages for the end of their transaction.

import {ask} from './ask.js';
import * as changes from './changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {choice, empty, groupLink, heading, lacking, section, table, topicLink} from './parts.js';
import {link} from './route.js';
import {age, count, counted, until} from './text.js';

export const timersPage = {
  title: () => 'Timers',
  every: 5_000,
  load: (fields) => ask('delayed', fields),
  draw: ({total, messages, unreachable}) => [
    heading('Timers', `${counted(total, 'message is', 'messages are')} scheduled for delivery`),
    lacking(unreachable, 'messages'),
    total > messages.length &&
      messages.length > 0 &&
      h(
        'p',
        {class: 'soft'},
        `These are the last ${count(messages.length)} that were sent. To recall another one: cafmq message recall ID`,
      ),
    choice('Which', 'retries', ['Scheduled', ''], ['With retries of failed messages', 'true']),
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
      nothing: empty(
        'No messages are scheduled.',
        'To schedule one: ',
        h('code', null, 'cafmq produce TOPIC --delay 90s'),
      ),
    }),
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
