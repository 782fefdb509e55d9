// The dialog for a message to send.

import {rare} from './change_fields.js';

/// Properties that have a field of their own.
const fieldOfProperty = {
  TAGS: 'tag',
  KEYS: 'key',
  __SHARDINGKEY: 'message-group',
  DEDUP_KEY: 'dedup-key',
  _SYS_MSG_PRIORITY_: 'priority',
};

/// Clients and brokers add these to one delivery, so a copy must not have them (RocketMQ: MessageConst.java).
const addedProperties = new Set(
  `1ST_POP_TIME ARRIVE_TIME BORN_TIMESTAMP CLUSTER CONSUME_START_TIME CORRELATION_ID DELAY DLQ_ORIGIN_MESSAGE_ID
  DLQ_ORIGIN_TOPIC DUP_INFO INNER_MULTI_DISPATCH INNER_MULTI_QUEUE_OFFSET MAX_OFFSET MAX_RECONSUME_TIMES MIN_OFFSET
  MSG_REGION MSG_TYPE ORIGIN_GROUP ORIGIN_MESSAGE_ID PGROUP POP_CK POP_CK_OFFSET PUSH_REPLY_TIME REAL_QID REAL_TOPIC
  RECONSUME_TIME REPLY_TO_CLIENT RETRY_TOPIC TRACE_ON TRANSACTION_CHECK_TIMES TRANSFER_FLAG TRAN_MSG
  TRAN_PREPARED_QUEUE_OFFSET TTL UNIQ_KEY WAIT __BORNHOST __CRC32# __transactionId__`.split(/\s+/),
);
const isCopied = ([name]) =>
  !addedProperties.has(name) && !name.startsWith('TIMER_') && !Object.hasOwn(fieldOfProperty, name);

const fitsOnLine = ([name, value]) => !/[=\r\n]/.test(name) && !/[\r\n]/.test(value);

/// A line without a name is passed on, so that the node refuses it.
const propertiesIn = (text) =>
  text
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => /^([^=]+)=(.*)$/s.exec(line)?.slice(1) ?? ['', line]);

const details = rare(
  {name: 'properties', label: 'Properties', is: 'long', help: 'Each line is NAME=VALUE.'},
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

/// `original`: the message to copy, as the node shows it.
export function sendMessage(topic = '', original = {}) {
  const {body, bodyBase64, properties = {}} = original;
  const copied = Object.entries(properties).filter(isCopied);
  const lines = copied.filter(fitsOnLine).map((pair) => pair.join('='));
  const values = {topic, body, properties: lines.join('\n')};
  for (const [property, field] of Object.entries(fieldOfProperty)) values[field] = properties[property];
  const fields = [
    {name: 'topic', label: 'Topic', isNeeded: true, when: () => !topic},
    {name: 'body', label: 'Body', is: 'long', isNeeded: true, when: () => !bodyBase64, help: 'It is one message.'},
    {name: 'tag', label: 'Tag'},
    {name: 'key', label: 'Keys'},
    {name: 'delay', label: 'Deliver it later', placeholder: '90s, 10m, 2h, 1d'},
    ...details,
  ];
  return {
    title: topic ? `Send to ${topic}` : 'Send a message',
    verb: 'Send it',
    about: bodyBase64 && 'The copy has the binary body of the original.',
    fields: fields.map((field) => ({...field, value: values[field.name], isRare: field.isRare && !values[field.name]})),
    change: 'send',
    given: {topic, bodyBase64},
    request: (typed) => ({
      ...typed,
      properties: Object.fromEntries([...copied.filter((one) => !fitsOnLine(one)), ...propertiesIn(typed.properties)]),
    }),
  };
}
