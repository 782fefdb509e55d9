// The dialogs for brokers, their settings, and controllers.

import {brokerChoice} from './change_fields.js';

export const promote = (broker, member) => ({
  title: `Make replica ${member} the master of ${broker}?`,
  verb: 'Make it the master',
  about: 'No message is lost. Producers and consumers switch automatically.',
  change: 'cluster-promote',
  given: {broker, member},
});

const scopeOf = ({brokerName, address}) => ({
  name: 'scope',
  label: 'On',
  is: 'choice',
  value: 'replica',
  options: [
    ['replica', `the replica at ${address}`],
    ['broker', `all replicas of ${brokerName}`],
  ],
});

/// `replica`: the one whose page this is; without it, all brokers change.
export const changeSetting = (replica) => ({
  title: replica ? `Change a setting of ${replica.brokerName}` : 'Change a setting',
  verb: 'Change it',
  about: 'Running brokers apply it at once, and keep it across restarts. Some keys need a restart instead.',
  change: 'config-set',
  fields: [
    {name: 'key', label: 'Setting', placeholder: 'fileReservedTime', isNeeded: true},
    {name: 'value', label: 'Value', when: ({resets}) => !resets},
    {name: 'resets', label: 'Return to the value of the configuration file', is: 'check'},
    ...(replica ? [scopeOf(replica)] : brokerChoice),
  ],
  request: ({scope, ...fields}) =>
    replica ? {...fields, broker: replica.brokerName, address: scope === 'replica' ? replica.address : ''} : fields,
});

export const forgetReplica = ({brokerName, address}) => ({
  title: `Forget the replica of ${brokerName} at ${address}?`,
  verb: 'Forget it',
  danger: true,
  about: 'Do this only when it will not come back.',
  change: 'cluster-forget',
  given: {broker: brokerName, address},
});

export const forgetBroker = (broker) => ({
  title: `Forget all replicas of ${broker}?`,
  verb: 'Forget them',
  danger: true,
  about: 'Do this only when none of them will come back.',
  change: 'cluster-forget',
  given: {broker},
});

const newController = (label) => ({
  name: 'added',
  label,
  placeholder: 'HOST:PORT',
  isNeeded: true,
  help: 'It must run with an empty store and controllerJoin=true.',
});

export const addController = () => ({
  title: 'Add controllers',
  verb: 'Add them',
  change: 'controllers-change',
  fields: [newController('Addresses')],
});

export const replaceController = (removed) => ({
  title: `Replace the controller at ${removed}`,
  verb: 'Replace it',
  change: 'controllers-change',
  given: {removed},
  fields: [newController('New controller')],
});

export const removeController = (removed) => ({
  title: `Remove the controller at ${removed}?`,
  verb: 'Remove it',
  danger: true,
  change: 'controllers-change',
  given: {removed},
});
