// The dialogs for a message to send.

import {option, optionsOf, rare} from './change_fields.js';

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
