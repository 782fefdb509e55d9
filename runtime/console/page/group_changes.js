// The dialogs for consumer groups.

import {go} from './change_fields.js';
import {count} from './text.js';

const places = [
  ['', 'choose…'],
  ['first', 'the beginning: consume everything again'],
  ['last', 'the end: skip all unconsumed messages'],
  ['time', 'a time'],
  ['offset', 'an offset'],
  ['like', 'the offsets of another group'],
];

const onlyFor = (wanted, field) => ({...field, isNeeded: true, when: ({place}) => place === wanted});

/// `topics`: those that the group consumes. With `queue`, the dialog starts with only that one.
export function resetGroup(group, topics, queue) {
  const own = topics.filter((topic) => !topic.startsWith('%RETRY%'));
  const topic = queue?.topic ?? (own.length === 1 ? own[0] : '');
  const names = [...new Set([topic, ...own, ...topics])];
  return {
    title: `Reset the offsets of ${group}`,
    verb: 'Reset offsets',
    about: 'Its members can keep running: they finish their current messages, and resume at the new offsets.',
    fields: [
      {
        name: 'topic',
        label: 'In the topic',
        is: 'choice',
        value: topic,
        options: names.map((name) => [name, name || 'choose…']),
        isNeeded: true,
      },
      {name: 'place', label: 'To', is: 'choice', options: places, isNeeded: true},
      onlyFor('time', {name: 'time', label: 'First message stored at or after', is: 'time'}),
      onlyFor('offset', {name: 'offset', label: 'Offset', is: 'number'}),
      onlyFor('like', {name: 'like', label: 'Group'}),
      {name: 'broker', label: 'Only on this broker', value: queue?.brokerName, isRare: !queue},
      {name: 'queue', label: 'Only in this queue', is: 'number', value: queue?.queueId, isRare: !queue},
    ],
    change: 'group-reset',
    given: {group},
  };
}

/// The queue goes on behind the message at `offset`.
export const skipMessage = (group, {topic, brokerName, queueId}, offset) => ({
  title: 'Skip this message?',
  verb: 'Skip it',
  danger: true,
  about:
    `${group} will not get the message at offset ${count(offset)} of ${topic}, queue ${brokerName}/${queueId}. ` +
    'It stays in the topic, and other groups still get it.',
  change: 'group-skip',
  given: {group, topic, broker: brokerName, queue: queueId, offset},
});

/// A setting of a group, from a row for each broker that responds: one value, unless they differ.
export function settingText(rows, name) {
  const values = new Set(rows.map((row) => row[name]));
  if (values.size <= 1) return rows[0]?.[name] ?? 'unknown';
  return rows.map((row) => `${row[name]} on ${row.brokerName}`).join(', ');
}

const retryFields = (retries, backoff) => [
  {
    name: 'retries',
    label: 'Retries of a failed message',
    is: 'number',
    placeholder: retries,
    help: 'After that it becomes a dead letter.',
  },
  {
    name: 'backoff',
    label: 'Backoff',
    placeholder: backoff,
    help: '30s is constant, 1s..5m doubles, 1s..5mx3 triples, and 10s,1m,1h lists the delays. Or write default.',
  },
];

export const createGroup = () => ({
  title: 'New group',
  verb: 'Create it',
  about: 'A group is also created when its first member joins.',
  fields: [{name: 'group', label: 'Name', isNeeded: true}, ...retryFields('16', 'default')],
  change: 'group-create',
  then: ({group}) => go('group', {group})(),
});

export const setGroup = (group, settings) => ({
  title: `Settings of ${group}`,
  verb: 'Set it',
  about: 'Empty fields are left unchanged.',
  fields: retryFields(settingText(settings, 'retries'), settingText(settings, 'backoff')),
  change: 'group-set',
  given: {group},
});

export const pauseGroup = (group) => ({
  title: `Pause ${group}?`,
  verb: 'Pause it',
  about: 'Its members finish the messages that they have, and get no more. No consumer can join a paused group.',
  change: 'group-set',
  given: {group, consuming: false},
});

export const resumeGroup = (group) => ({
  title: `Resume ${group}?`,
  verb: 'Resume it',
  about: 'Its members get messages again.',
  change: 'group-set',
  given: {group, consuming: true},
});

export const deleteGroup = (group) => ({
  title: `Delete ${group}?`,
  verb: 'Delete the group',
  danger: true,
  about:
    'Its offsets, its pending retries and its dead letters will be deleted permanently. Topics keep their messages.',
  change: 'group-delete',
  given: {group},
  then: go('groups'),
});
