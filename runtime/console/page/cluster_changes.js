// The dialogs for brokers and their settings.

import {brokerChoice, optionsOf} from './change_fields.js';

export const promote = (name, member) => ({
  title: `Make replica ${member} the master of ${name}?`,
  verb: 'Make it the master',
  about: 'No message is lost. Producers and consumers switch automatically.',
  command: () => ['cluster', 'promote', name, member],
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
