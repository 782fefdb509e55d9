// The dialogs for draining a broker.

export const drain = (name) => ({
  title: `Drain ${name}?`,
  verb: 'Drain it',
  danger: true,
  about:
    'It stops accepting messages, and moves its timers, retries and dead letters to another broker. ' +
    'Repeat this to see what is left, and when it can be stopped.',
  fields: [
    {name: 'to', label: 'The broker that takes over', placeholder: 'any other one', when: ({cancel}) => !cancel},
    {name: 'cancel', label: 'Cancel the drain instead', is: 'check'},
  ],
  change: 'drain',
  given: {broker: name},
});
