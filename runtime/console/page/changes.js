// Everything that can be changed, as questions for `askFirst`.

import {changeAccess} from './ask.js';
import {link} from './route.js';
import {count, counted} from './text.js';

/// ['--queues', 8] when there is a value, else nothing.
const option = (name, value) => (value === '' || value === undefined || value === null ? [] : [name, value]);
/// Commands take times in UTC with a Z.
const utc = (local) => (local ? `${new Date(local).toISOString().slice(0, 19)}Z` : '');
const go = (page, fields) => () => {
  location.hash = link(page, fields);
};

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

/// Fields that few people need. Each has the name of its option.
const rare = (...fields) => fields.map((field) => ({...field, isRare: true}));
const optionsOf = (fields, values) =>
  fields.flatMap(({name, is}) => {
    const [word, value] = [`--${name}`, values[name]];
    if (is === 'check') return value ? [word] : [];
    if (is === 'long') return value.split('\n').flatMap((line) => option(word, line));
    return option(word, is === 'time' ? utc(value) : value);
  });

const oneBroker = {name: 'broker', label: 'Only on this broker'};
const brokerChoice = rare(oneBroker, {name: 'cluster', label: 'Only on brokers of this cluster'});
const queueChoice = rare(oneBroker, {name: 'queue', label: 'Only in this queue', is: 'number'});
const topicDetails = rare(
  {name: 'read-queues', label: 'Read queues', is: 'number'},
  {name: 'write-queues', label: 'Write queues', is: 'number'},
  {name: 'order', label: 'Mark it as an order topic', is: 'check'},
  {
    name: 'retention',
    label: 'Retention',
    placeholder: '12h, 90d, default',
    help: 'With this, a return to Apache RocketMQ or CafMQ 1.0 can lose messages.',
  },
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
const messageDetails = rare(
  {name: 'property', label: 'Properties', is: 'long', help: 'Each line is NAME=VALUE.'},
  {name: 'message-group', label: 'Message group', help: 'Its messages stay in order. A fifo topic needs one.'},
  {name: 'dedup-key', label: 'Deduplication key', help: 'A topic that deduplicates stores it once.'},
  {name: 'priority', label: 'Priority', is: 'number'},
  {name: 'at', label: 'Deliver it at', is: 'time'},
  {
    name: 'transaction',
    label: 'Transaction',
    is: 'choice',
    options: [
      ['', 'none'],
      ['commit', 'commit it'],
      ['rollback', 'roll it back'],
      ['unknown', 'leave it open'],
    ],
  },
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
  command: ({topic, queues, perm, type, ...details}) => [
    'topic',
    'create',
    topic,
    ...option('--queues', queues),
    ...(perm === 'rw' ? [] : ['--perm', perm]),
    ...option('--type', type),
    ...optionsOf(topicDetails, details),
  ],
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
  command: (values) => [
    'topic',
    'update',
    topic,
    ...option('--queues', values.queues),
    ...option('--perm', values.perm),
    ...option('--type', values.type),
    ...(values.drop === true && isShrunk(values, queues) ? ['--drop-unread'] : []),
    ...optionsOf(topicDetails, values),
  ],
});

export const deleteTopic = (topic, messages, groups) => ({
  title: `Delete ${topic}?`,
  verb: 'Delete the topic',
  danger: true,
  about:
    `${counted(messages, 'message')} will be deleted permanently` +
    (groups > 0 ? `, and ${counted(groups, 'group')} will find nothing there.` : '.'),
  fields: brokerChoice,
  command: (values) => ['topic', 'delete', topic, ...optionsOf(brokerChoice, values)],
  then: go('topics'),
});

export const sendMessage = (topic = '', given = {}) => ({
  title: topic ? `Send to ${topic}` : 'Send a message',
  verb: 'Send it',
  fields: [
    {name: 'topic', label: 'Topic', value: topic, isNeeded: true, when: () => !topic},
    {name: 'body', label: 'Body', is: 'long', value: given.body, isNeeded: true, help: 'Each line is a message.'},
    {name: 'tag', label: 'Tag', value: given.tag},
    {name: 'key', label: 'Keys', value: given.key},
    {name: 'delay', label: 'Deliver it later', placeholder: '90s, 10m, 2h, 1d'},
    ...messageDetails,
  ],
  command: (values) => [
    'produce',
    values.topic || 'TOPIC',
    ...option('--tag', values.tag),
    ...option('--key', values.key),
    ...option('--delay', values.delay),
    ...optionsOf(messageDetails, values),
  ],
  input: ({body}) => `${body.replace(/\n$/, '')}\n`,
});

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

export const resendDeadLetters = (group, waiting) => ({
  title: `Resend dead letters to ${group}`,
  verb: 'Resend them',
  about: 'Only this group gets them, within seconds, and with all their retries. Try one first.',
  fields: [
    {
      name: 'count',
      label: 'Number to resend, oldest first',
      is: 'number',
      value: '1',
      help: `${counted(waiting, 'is waiting', 'are waiting')}. Leave it empty to send all.`,
    },
  ],
  command: (values) => ['dead-letter', 'resend', group, ...option('--count', values.count)],
});

export const resolveTransaction = (one, decision) => ({
  title: decision === 'commit' ? 'Commit it?' : 'Roll it back?',
  verb: decision === 'commit' ? 'Deliver the message' : 'Drop the message',
  danger: decision !== 'commit',
  about:
    `${one.producerGroup} has not reported the outcome of its transaction for ${one.topic}. ` +
    (decision === 'commit' ? 'Consumers will get the message.' : 'The message will never be delivered.'),
  command: () => ['transaction', 'resolve', one.msgId, decision],
});

export const recallMessage = (one) => ({
  title: 'Recall this message?',
  verb: 'Recall it',
  danger: true,
  about: `It will never be delivered to ${one.topic}.`,
  command: () => ['message', 'recall', one.msgId],
});

export const promote = (name, member) => ({
  title: `Make replica ${member} the master of ${name}?`,
  verb: 'Make it the master',
  about: 'No message is lost. Producers and consumers switch automatically.',
  command: () => ['cluster', 'promote', name, member],
});

export const drain = (name) => ({
  title: `Drain ${name}?`,
  verb: 'Drain it',
  danger: true,
  about:
    'It stops accepting messages, and moves its timers, retries and dead letters to another broker. ' +
    'Repeat this to see what is left, and when it can be stopped.',
  fields: [
    {name: 'to', label: 'The broker that takes over', placeholder: 'any other one'},
    {name: 'cancel', label: 'Cancel the drain instead', is: 'check'},
  ],
  command: ({to, cancel}) => [
    'cluster',
    'drain',
    name,
    ...(cancel ? ['--cancel'] : ['--no-wait', ...option('--to', to)]),
  ],
});

export const changeSetting = () => ({
  title: 'Change a setting',
  verb: 'Change it',
  isShownFirst: true,
  about: 'Running brokers apply it at once, and keep it across restarts. Some keys need a restart instead.',
  fields: [
    {name: 'key', label: 'Setting', placeholder: 'fileReservedTime', isNeeded: true},
    {name: 'value', label: 'Value', help: 'Leave it empty to return to the value of the configuration file.'},
    ...brokerChoice,
  ],
  command: ({key, value, ...where}) => [
    'config',
    ...(value === '' ? ['reset', key] : ['set', `${key}=${value}`]),
    ...optionsOf(brokerChoice, where),
  ],
});

export const forget = (name) => ({
  title: `Forget ${name}?`,
  verb: 'Forget it',
  danger: true,
  about:
    'Do this only when it will not come back. Clients no longer see its queues, and messages that only its disk has are lost.',
  command: () => ['cluster', 'forget', name],
});

// Users and what they may do. The requests are RocketMQ's (RequestCode.java).
const codes = {createUser: 3001, updateUser: 3002, deleteUser: 3003, setPolicy: 3007, deletePolicy: 3008};

const access = (code, fields, body) => async () => {
  const {problems, missing} = await changeAccess({code: codes[code], fields, body});
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return missing.length === 0
    ? 'Done, on every broker.'
    : `Done, but not on ${missing.join(', ')}: these are missing. Repeat it when they are back.`;
};

const userFields = (user) => [
  {
    name: 'password',
    label: 'Password',
    is: 'secret',
    isNeeded: !user,
    help: user && 'Leave it empty to keep the old one.',
  },
  {
    name: 'userType',
    label: 'Permissions',
    is: 'choice',
    value: user?.userType ?? 'Normal',
    options: [
      ['Normal', 'what policies allow'],
      ['Super', 'everything'],
    ],
  },
  {
    name: 'userStatus',
    label: 'State',
    is: 'choice',
    value: user?.userStatus ?? 'enable',
    options: [
      ['enable', 'enabled'],
      ['disable', 'disabled'],
    ],
  },
];

const userOf = ({username, password, userType, userStatus}) => ({
  username,
  userType,
  userStatus,
  ...(password ? {password} : {}),
});

export const createUser = () => ({
  title: 'New user',
  verb: 'Create the user',
  fields: [{name: 'username', label: 'Name', isNeeded: true}, ...userFields()],
  carryOut: (values) => access('createUser', {username: values.username}, userOf(values))(),
});

export const changeUser = (user) => ({
  title: `Change ${user.username}`,
  verb: 'Change the user',
  fields: userFields(user),
  carryOut: (values) => access('updateUser', {username: user.username}, userOf({...values, username: user.username}))(),
});

export const deleteUser = (name) => ({
  title: `Delete ${name}?`,
  verb: 'Delete the user',
  danger: true,
  about: 'Programs that connect as this user are refused from now on.',
  carryOut: access('deleteUser', {username: name}),
});

const rights = [
  ['All', 'everything'],
  ['Pub', 'send'],
  ['Sub', 'consume'],
  ['Pub,Sub', 'send and consume'],
  ['Get,List', 'read its metadata'],
  ['Create,Update,Delete', 'create, change and delete it'],
];

export const setPolicy = (name) => ({
  title: `Permissions of ${name}`,
  verb: 'Set it',
  fields: [
    {
      name: 'decision',
      label: name,
      is: 'choice',
      options: [
        ['Allow', 'may'],
        ['Deny', 'may not'],
      ],
      value: 'Allow',
    },
    {name: 'actions', label: 'do this', is: 'choice', options: rights, value: 'Pub,Sub'},
    {
      name: 'resource',
      label: 'with',
      value: 'Topic:*',
      isNeeded: true,
      help: 'Topic:orders, Topic:shop* or Group:billing; * is everything.',
    },
    {name: 'source', label: 'from these addresses', placeholder: 'everywhere', help: 'Such as 10.0.0.* or 192.168.1.7'},
  ],
  carryOut: ({decision, actions, resource, source}) =>
    access(
      'setPolicy',
      {subject: `User:${name}`},
      {
        subject: `User:${name}`,
        policies: [
          {
            policyType: 'Custom',
            entries: [
              {resource, decision, actions: actions.split(','), sourceIps: source ? source.split(/[ ,;]+/) : []},
            ],
          },
        ],
      },
    )(),
});

export const deletePolicy = (name, {resource, policyType}) => ({
  title: 'Delete this policy?',
  verb: 'Delete it',
  danger: true,
  about: `It says what ${name} may do with ${resource}.`,
  carryOut: access('deletePolicy', {subject: `User:${name}`, resource, policyType}),
});
