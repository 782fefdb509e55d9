// The dialogs for draining a broker.

import {option} from './change_fields.js';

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
