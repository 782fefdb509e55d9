// The dialogs for consumer groups.

import {go, option, optionsOf, queueChoice, utc} from './change_fields.js';
import {count, counted} from './text.js';

const places = [
  ['last', 'the end: skip all unconsumed messages'],
  ['first', 'the beginning: consume everything again'],
  ['time', 'a time'],
  ['offset', 'an offset'],
  ['like', 'the offsets of another group'],
];

/// `topics`: those that the group consumes.
export const moveGroup = (group, topics) => ({
  title: `Reset the offsets of ${group}`,
  verb: 'Reset offsets',
  isShownFirst: true,
  about: 'Its members can keep running: they finish their current messages, and resume at the new offsets.',
  fields: [
    {
      name: 'topic',
      label: 'In the topic',
      is: 'choice',
      value: topics[0],
      options: topics.map((topic) => [topic, topic]),
    },
    {name: 'place', label: 'To', is: 'choice', options: places, value: 'last'},
    {name: 'time', label: 'First message stored at or after', is: 'time', when: ({place}) => place === 'time'},
    {name: 'offset', label: 'Offset', is: 'number', value: '0', when: ({place}) => place === 'offset'},
    {name: 'like', label: 'Group', when: ({place}) => place === 'like'},
    ...queueChoice,
  ],
  command: ({topic, place, time, offset, like, ...details}) => [
    'group',
    'reset',
    group,
    '--topic',
    topic,
    ...(place === 'like' ? ['--like', like] : ['--to', {time: utc(time), offset}[place] ?? place]),
    ...optionsOf(queueChoice, details),
  ],
});

/// The queue goes on behind the message at which it stands.
export const skipMessage = (group, queue) => ({
  title: 'Skip this message?',
  verb: 'Skip it',
  danger: true,
  isShownFirst: true,
  about:
    `${group} will not get the message at offset ${count(queue.committedOffset)} of ${queue.topic}, queue ` +
    `${queue.brokerName}/${queue.queueId}. It stays in the topic, and other groups still get it.`,
  command: () => [
    'group',
    'reset',
    group,
    '--topic',
    queue.topic,
    '--broker',
    queue.brokerName,
    '--queue',
    queue.queueId,
    '--to',
    queue.committedOffset + 1,
  ],
});

export const createGroup = () => ({
  title: 'New group',
  verb: 'Create it',
  about: 'A group is also created when its first member joins.',
  fields: [
    {name: 'group', label: 'Name', isNeeded: true},
    {name: 'retries', label: 'Retries of a failed message', is: 'number', placeholder: '16'},
  ],
  command: ({group, retries}) => ['group', 'set', group, ...option('--retries', retries)],
  then: ({group}) => go('group', {group})(),
});

export const setGroup = (group, {isPaused, retries}) => ({
  title: `Settings of ${group}`,
  verb: 'Set it',
  fields: [
    {
      name: 'consuming',
      label: 'Its members',
      is: 'choice',
      value: isPaused ? 'off' : 'on',
      options: [
        ['on', 'get messages'],
        ['off', 'are paused'],
      ],
    },
    {
      name: 'retries',
      label: 'Retries of a failed message',
      is: 'number',
      value: retries,
      help: 'After that it becomes a dead letter.',
    },
  ],
  command: (values) => ['group', 'set', group, '--consuming', values.consuming, ...option('--retries', values.retries)],
});

export const endPause = (group) => ({
  title: `Resume ${group}?`,
  verb: 'Resume it',
  about: 'Its members get messages again.',
  command: () => ['group', 'set', group, '--consuming', 'on'],
});

export const deleteGroup = (group, {lag, lagAtMost}) => ({
  title: `Delete ${group}?`,
  verb: 'Delete the group',
  danger: true,
  about:
    'Its offsets, its pending retries and its dead letters will be deleted permanently' +
    (lagAtMost > 0
      ? `. It has not consumed ${lagAtMost > lag ? 'up to ' : ''}${counted(lagAtMost, 'message')}; ` +
        'these stay in their topics.'
      : '.'),
  command: () => ['group', 'delete', group],
  then: go('groups'),
});
