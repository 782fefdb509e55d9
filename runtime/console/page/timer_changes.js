// The dialogs for scheduled messages.

export const recallMessage = ({msgId, topic}) => ({
  title: 'Recall this message?',
  verb: 'Recall it',
  danger: true,
  change: 'message-recall',
  given: {id: msgId, topic},
});

export const recallByKey = ({topic, key}) => ({
  title: `Recall all messages with the key ${key}?`,
  verb: 'Recall them',
  danger: true,
  change: 'message-recall',
  given: {topic, key},
});
