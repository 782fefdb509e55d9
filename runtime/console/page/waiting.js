// Half messages that wait for the end of their transaction.

import {ask} from './ask.js';
import {resolveTransaction} from './delivery_changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {gapNotices, nothingListed, orProblem, pageLinks, problemNotice} from './paging.js';
import {choice, empty, groupLink, heading, table, topicLink} from './parts.js';
import {link} from './route.js';
import {age, count, counted, until} from './text.js';

const transactionColumns = (isParked) => [
  {title: 'Open for', is: 'number', cell: ({since}) => age(since)},
  {
    title: 'Message',
    is: 'main long',
    cell: ({msgId, topic, body}) => h('a', {href: link('message', {id: msgId, topic})}, body || msgId),
  },
  {title: 'Topic', cell: ({topic}) => topicLink(topic)},
  {title: 'Keys', cell: ({keys}) => keys},
  {title: 'Producers', is: 'wide', cell: ({producerGroup}) => groupLink(producerGroup)},
  {title: 'Checks', is: 'number wide', cell: ({checks}) => count(checks)},
  {title: 'Next check', is: 'wide', cell: ({nextCheck}) => (isParked ? 'none' : until(nextCheck))},
  {
    title: '',
    cell: (one) =>
      h(
        'span',
        {class: 'actions'},
        change('Commit', () => resolveTransaction(one, 'commit')),
        change('Roll back', () => resolveTransaction(one, 'rollback')),
      ),
  },
];

const totalOf = ({total, problem, isIncomplete}) =>
  problem ? 'unknown' : `${isIncomplete ? 'at least ' : ''}${count(total)}`;

export const transactionsPage = {
  title: () => 'Transactions',
  every: 5_000,
  async load({parked, after}) {
    const isParked = parked === 'true';
    const pageOf = (isWanted, kind) => orProblem(ask('transactions', isWanted && after ? {...kind, after} : kind));
    const [open, stuck] = await Promise.all([pageOf(!isParked, {}), pageOf(isParked, {parked: 'true'})]);
    return {open, parked: stuck, isParked};
  },
  draw({open, parked, isParked}) {
    const page = isParked ? parked : open;
    const isCounted = !open.problem && !open.isIncomplete;
    return [
      heading(
        'Transactions',
        isCounted && `${counted(open.total, 'message is', 'messages are')} waiting for a commit or rollback`,
      ),
      choice('Which', 'parked', [`Open: ${totalOf(open)}`, ''], [`Parked: ${totalOf(parked)}`, 'true']),
      isParked && h('p', {class: 'soft'}, 'No producer reported their outcome. You can still resolve them.'),
      problemNotice(page),
      gapNotices(page),
      !page.problem && [
        table({
          label: isParked ? 'Parked transactions' : 'Open transactions',
          isStacked: true,
          rows: page.messages,
          keyOf: ({msgId}) => msgId,
          columns: transactionColumns(isParked),
          nothing: nothingListed(page, empty(isParked ? 'No transaction is parked.' : 'No transaction is open.')),
        }),
        page.total > page.messages.length && pageLinks(page),
      ],
    ];
  },
};
