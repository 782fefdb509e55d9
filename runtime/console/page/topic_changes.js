// The dialogs for topics.

import {brokerChoice, go, rare} from './change_fields.js';

const permissions = [
  ['rw', 'send and consume'],
  ['r', 'consume only'],
  ['w', 'send only'],
];
const kinds = [
  ['normal', 'normal'],
  ['fifo', 'fifo: in order by message group'],
  ['delay', 'delay: for a later time'],
  ['transaction', 'transaction'],
  ['priority', 'priority'],
];

const topicDetails = rare(
  {name: 'read-queues', label: 'Read queues', is: 'number'},
  {name: 'write-queues', label: 'Write queues', is: 'number'},
  {name: 'order', label: 'Mark it as an order topic', is: 'check'},
  {name: 'retention', label: 'Retention', placeholder: '12h, 90d, default'},
  {name: 'size-limit', label: 'Size limit on each broker', placeholder: '500M, 10G, none'},
  {
    name: 'at-limit',
    label: 'At the size limit',
    is: 'choice',
    options: [
      ['', 'as before; a new limit refuses sends'],
      ['refuse', 'refuse sends'],
      ['expire', 'let the oldest messages expire, even unread ones'],
    ],
  },
  {
    name: 'deduplicate',
    label: 'Deduplication window',
    placeholder: '10m, 1h, none',
    help: 'For so long, it stores only one message with the same property DEDUP_KEY, or else with the same id.',
  },
  ...brokerChoice,
);

export const createTopic = () => ({
  title: 'New topic',
  verb: 'Create it',
  fields: [
    {name: 'topic', label: 'Name', isNeeded: true},
    {
      name: 'queues',
      label: 'Queues on each broker',
      is: 'number',
      placeholder: '4',
      help: 'This many members of a group can consume it at the same time.',
    },
    {name: 'perm', label: 'Clients may', is: 'choice', options: permissions, value: 'rw'},
    {name: 'type', label: 'Messages', is: 'choice', options: [['', 'of all types'], ...kinds]},
    ...topicDetails,
  ],
  change: 'topic-create',
  request: (fields) => ({...fields, perm: fields.perm === 'rw' ? '' : fields.perm}),
  then: ({topic}) => go('topic', {topic})(),
});

const isShrunk = (values, queues) =>
  [values.queues, values['read-queues']].some((wanted) => wanted !== '' && Number(wanted) < queues);

export const changeTopic = (topic, queues) => ({
  title: `Change ${topic}`,
  verb: 'Change it',
  about: 'Empty fields are left unchanged.',
  fields: [
    {
      name: 'queues',
      label: 'Queues on each broker',
      is: 'number',
      placeholder: String(queues),
      help: 'With fewer, the last queues get no new messages, and are removed when every group has consumed them.',
    },
    {name: 'perm', label: 'Clients may', is: 'choice', options: [['', 'unchanged'], ...permissions]},
    {name: 'type', label: 'Messages', is: 'choice', options: [['', 'unchanged'], ['mixed', 'of all types'], ...kinds]},
    {
      name: 'drop',
      label: 'Remove queues at once, even with messages that are not consumed yet',
      is: 'check',
      when: (values) => isShrunk(values, queues),
    },
    ...topicDetails,
  ],
  change: 'topic-update',
  given: {topic},
});

export const deleteTopic = (topic) => ({
  title: `Delete ${topic}?`,
  verb: 'Delete the topic',
  danger: true,
  about: 'This cannot be undone.',
  fields: brokerChoice,
  change: 'topic-delete',
  given: {topic},
  then: go('topics'),
});
