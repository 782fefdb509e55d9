// Single messages: with their life, and dead letters.

import {ask} from './ask.js';
import * as changes from './changes.js';
import {change} from './dialog.js';
import {h} from './draw.js';
import {action, choice, empty, facts, groupLink, heading, lacking, section, table, tag, topicLink} from './parts.js';
import {messageBody} from './message_parts.js';
import {link} from './route.js';
import {at, bytes, count, counted} from './text.js';

export {messagesPage} from './message_search.js';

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
