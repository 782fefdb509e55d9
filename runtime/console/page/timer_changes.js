// The dialogs for scheduled messages.

export const recallMessage = (one) => ({
  title: 'Recall this message?',
  verb: 'Recall it',
  danger: true,
  about: `It will never be delivered to ${one.topic}.`,
  command: () => ['message', 'recall', one.msgId],
});
