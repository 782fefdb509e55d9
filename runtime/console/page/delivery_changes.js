// The dialogs for dead letters and transactions.

import {option} from './change_fields.js';
import {counted} from './text.js';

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
