// The dialogs for dead letters, redeliveries and transactions.

const resent = 'Only this group gets them, within seconds, and with all their retries.';
const discarded = 'They are not resent. They stay on disk until they expire.';

/// `chosen`: the conditions of the list, or the `id` of one dead letter.
const deadLetters = (group, chosen, count) => ({
  given: {group, ...chosen},
  fields: chosen.id
    ? []
    : [{name: 'count', label: 'Number, oldest first', is: 'number', value: count, help: 'Leave it empty for all.'}],
});

export const resendDeadLetters = (group, chosen = {}) => ({
  ...deadLetters(group, chosen, '1'),
  title: `Resend ${chosen.id ? 'this dead letter' : 'dead letters'} to ${group}`,
  verb: chosen.id ? 'Resend it' : 'Resend them',
  about: chosen.id ? resent : `${resent} Try one first.`,
  change: 'dead-letter-resend',
});

export const discardDeadLetters = (group, chosen = {}) => ({
  ...deadLetters(group, chosen, ''),
  title: `Discard ${chosen.id ? 'this dead letter' : 'dead letters'} of ${group}?`,
  verb: chosen.id ? 'Discard it' : 'Discard them',
  danger: true,
  about: discarded,
  change: 'dead-letter-discard',
});

export const redeliverMessage = (topic, id, group) => ({
  title: `Deliver this message to ${group} again`,
  verb: 'Redeliver it',
  about: 'Only this group gets it, within seconds. Its offsets stay as they are.',
  change: 'message-redeliver',
  given: {topic, id, group},
});

export const redeliverMessages = ({topic, key, tags, filter}) => ({
  title: `Deliver messages of ${topic} to one group again`,
  verb: 'Redeliver them',
  about: 'Only this group gets them, within seconds. Its offsets stay as they are.',
  fields: [
    {name: 'group', label: 'Group', isNeeded: true},
    {name: 'key', label: 'Key', value: key},
    {name: 'tags', label: 'Tags', value: tags, placeholder: 'paid || shipped'},
    {name: 'filter', label: 'SQL condition', value: filter, placeholder: 'price > 10'},
    {name: 'count', label: 'Number, oldest first', is: 'number', help: 'Leave it empty for all.'},
  ],
  change: 'message-redeliver',
  given: {topic},
});

export const resolveTransaction = ({msgId, producerGroup, topic}, decision) => ({
  title: decision === 'commit' ? 'Commit it?' : 'Roll it back?',
  verb: decision === 'commit' ? 'Deliver the message' : 'Drop the message',
  danger: decision !== 'commit',
  about: `${producerGroup} has not reported the outcome of its transaction for ${topic}.`,
  change: 'transaction-resolve',
  given: {id: msgId, decision},
});
