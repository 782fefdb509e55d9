// Clients, users and settings.

import {ask} from './ask.js';
import * as changes from './changes.js';
import {change, may} from './dialog.js';
import {h} from './draw.js';
import {
  choice,
  empty,
  filter,
  groupLink,
  heading,
  lacking,
  pager,
  section,
  table,
  tag,
  totalText,
  unknown,
} from './parts.js';
import {whoIs} from './groups.js';
import {link} from './route.js';
import {counted} from './text.js';

const spaced = (links) => links.map((one) => [one, ' ']);

const languages = {CPP: 'C++', DOTNET: '.NET', NODE_JS: 'Node.js', OBJECTIVE_C: 'Objective-C'};
const languageText = (name) =>
  languages[name] ?? (['PHP', 'HTTP', 'OMS'].includes(name) ? name : name[0] + name.slice(1).toLowerCase());

const noClient = (like) =>
  like
    ? empty(`No client has “${like}” in its id.`)
    : empty('No client is connected.', 'Clients find the cluster by its name servers.');

export const clientsPage = {
  title: () => 'Clients',
  load: (fields) => ask('clients', fields),
  draw: ({total, clients, unreachable}, {like}) => [
    heading('Clients', totalText(total, 'connected client', unreachable)),
    lacking(unreachable, 'clients'),
    h('div', {class: 'tools'}, filter('Find a client')),
    table({
      label: 'Clients',
      rows: clients,
      keyOf: ({client}) => client,
      columns: [
        {title: 'Client', is: 'main', cell: ({client}) => h('span', {title: client}, whoIs(client))},
        {title: 'Language', cell: ({language}) => (language ? languageText(language) : '–')},
        {title: 'Version', cell: ({version}) => version || '–'},
        {title: 'Consumer groups', cell: ({consumes}) => spaced(consumes.map(groupLink))},
        {title: 'Producer groups', cell: ({produces}) => spaced(produces.map(groupLink))},
        {title: 'Id', is: 'wide soft', cell: ({client}) => client},
      ],
      nothing: unreachable.length > 0 ? unknown('clients') : noClient(like),
    }),
    pager(total, 'clients'),
  ],
};

const idLine = 'broker.brokerId=';

/// {value: [names of brokers]} for each key.
function valuesOf(brokers) {
  const keys = new Map();
  for (const {brokerName, lines = []} of brokers) {
    const id = lines.find((line) => line.startsWith(idLine))?.slice(idLine.length) ?? '';
    for (const line of lines) {
      const end = line.indexOf('=');
      const key = line.slice(0, end),
        value = line.slice(end + 1);
      if (!keys.has(key)) keys.set(key, new Map());
      const known = keys.get(key);
      known.set(value, [...(known.get(value) ?? []), `${brokerName} ${id}`]);
    }
  }
  return keys;
}

const written = (value, unit) =>
  value === '' ? h('span', {class: 'soft'}, 'empty') : unit ? `${value} ${unit}` : value;

/// The replicas whose settings the page shows. Those with a `problem` have reported none.
function sourcesOf({node, isOwnBrokerSilent, brokers, clusterProblem}, {of, broker}) {
  if (of === 'node')
    return [
      {brokerName: 'this node', lines: node},
      isOwnBrokerSilent && {problem: 'its broker does not respond'},
    ].filter(Boolean);
  if (clusterProblem) return [{problem: clusterProblem}];
  return brokers.filter(({address}) => !broker || address === broker);
}

function noSetting(sources, {like, broker}) {
  if (sources.length === 0) return empty(broker ? `No broker is registered at ${broker}.` : 'No broker is registered.');
  if (sources.every(({problem}) => problem)) return unknown('settings');
  if (like) return empty(`No setting mentions “${like}”.`);
  return empty(`Every ${sources.some(({problem}) => problem) ? 'reported ' : ''}setting has its default.`);
}

function settingRows(keys, sources, {like = '', all}) {
  const values = valuesOf(sources);
  const words = like.toLowerCase();
  return keys
    .filter(({key, sentence}) => values.has(key) && `${key} ${sentence}`.toLowerCase().includes(words))
    .map((one) => ({
      ...one,
      values: values.get(one.key),
      isChanged: [...values.get(one.key).keys()].some((value) => value !== one.default),
    }))
    .filter(({isChanged}) => all || like || isChanged);
}

export const settingsPage = {
  title: () => 'Settings',
  every: 10_000,
  load: () => ask('settings'),
  draw(settings, fields) {
    const sources = sourcesOf(settings, fields);
    const rows = settingRows(settings.keys, sources, fields);
    const isOfNode = fields.of === 'node';
    const replica = fields.broker && !isOfNode ? sources.find(({lines}) => lines) : undefined;
    const isChangeable = !isOfNode && (fields.broker ? replica : sources.some(({lines}) => lines));
    return [
      heading(
        'Settings',
        fields.broker && !isOfNode
          ? [`The values in effect now at ${fields.broker}. `, h('a', {href: link('settings')}, 'Show all brokers')]
          : 'The values in effect now.',
        may.administer && isChangeable && change('Change a setting', () => changes.changeSetting(replica)),
      ),
      sources.map(
        ({problem, brokerName, address}) =>
          problem &&
          h(
            'p',
            {class: 'notice bad', key: `${address} ${problem}`},
            `Settings${brokerName ? ` of ${brokerName} at ${address}` : ''} are unknown: ${problem}.`,
          ),
      ),
      h(
        'div',
        {class: 'tools'},
        filter('Find a setting'),
        choice('Which settings', 'all', ['Changed', ''], ['All', 'true']),
        choice('Of', 'of', ['Brokers', ''], ['This node', 'node']),
      ),
      table({
        label: 'Settings',
        isStacked: true,
        rows,
        keyOf: ({key}) => key,
        columns: [
          {
            title: 'Setting',
            is: 'main',
            cell: ({key, sentence}) => [h('code', null, key), h('p', {class: 'soft'}, sentence)],
          },
          {
            title: 'Value',
            is: 'setting-value',
            cell: ({values, unit, isChanged}) =>
              [...values].map(([value, names]) =>
                h(
                  'div',
                  {key: value, class: isChanged ? 'changed' : '', title: names.join('\n')},
                  written(value, unit),
                  values.size > 1 &&
                    h(
                      'span',
                      {class: 'soft'},
                      names.length > 2 ? ` on ${names.length} brokers` : ` on ${names.join(', ')}`,
                    ),
                ),
              ),
          },
          {title: 'Default', is: 'wide setting-value', cell: (one) => written(one.default, one.unit)},
        ],
        nothing: noSetting(sources, fields),
      }),
    ];
  },
};

const policiesOf = (broker, name) =>
  (broker.policies.find(({subject}) => subject === `User:${name}`)?.policies ?? []).flatMap(({policyType, entries}) =>
    entries.map((entry) => ({...entry, policyType})),
  );

const policyText = ({decision, actions, resource, sourceIps}) =>
  `${decision === 'Allow' ? 'may' : 'may not'} ${actions.join(', ')} ${resource}` +
  (sourceIps?.length ? ` from ${sourceIps.join(', ')}` : '');

function users(broker) {
  const {cluster} = broker;
  return table({
    label: 'Users',
    isStacked: true,
    rows: broker.users,
    keyOf: ({username}) => username,
    columns: [
      {title: 'User', is: 'main', cell: ({username}) => username},
      {
        title: 'State',
        cell: ({userStatus}) => (userStatus === 'disable' ? tag('bad', 'disabled') : tag('good', 'enabled')),
      },
      {
        title: 'Permissions',
        cell: ({username, userType}) =>
          userType === 'Super'
            ? 'everything'
            : h(
                'ul',
                {class: 'plain'},
                policiesOf(broker, username).map((policy) =>
                  h(
                    'li',
                    {key: policyText(policy)},
                    policyText(policy),
                    ' ',
                    change('Delete', () => changes.deletePolicy(cluster, username, policy), 'small'),
                  ),
                ),
                policiesOf(broker, username).length === 0 && h('li', {class: 'soft'}, 'nothing yet'),
              ),
      },
      {
        title: '',
        cell: (user) =>
          h(
            'span',
            {class: 'actions'},
            user.userType !== 'Super' && change('Allow or deny', () => changes.setPolicy(cluster, user.username)),
            change('Change', () => changes.changeUser(cluster, user.username)),
            change('Delete', () => changes.deleteUser(cluster, user.username), 'danger'),
          ),
      },
    ],
    nothing: empty('There is no user.'),
  });
}

/// Brokers that say the same are shown once.
function alike(brokers) {
  const groups = new Map();
  for (const one of brokers.filter(({problem}) => !problem)) {
    const what = JSON.stringify([one.cluster, one.users, one.policies]);
    if (!groups.has(what)) groups.set(what, {...one, names: []});
    groups.get(what).names.push(`${one.brokerName} at ${one.address}`);
  }
  return [...groups.values()];
}

export const accessPage = {
  title: () => 'Access',
  every: 5_000,
  load: () => ask('access'),
  draw({brokers}) {
    const lists = alike(brokers);
    const clusters = [...new Set(lists.map(({cluster}) => cluster))];
    const open = brokers.filter((one) => one.isAuthenticationOff);
    const silent = brokers.filter((one) => one.problem && !one.isAuthenticationOff);
    return [
      heading(
        'Access',
        'Authentication and authorization on the brokers.',
        clusters.map((cluster) =>
          change(
            clusters.length > 1 ? `New user in ${cluster}` : 'New user',
            () => changes.createUser(cluster),
            'main',
          ),
        ),
      ),
      lacking([...new Set(silent.map(({problem}) => problem))], 'users'),
      lists.length + open.length === 0 && (silent.length > 0 ? unknown('users') : empty('No broker is registered.')),
      lists.map((one) =>
        lists.length === 1
          ? users(one)
          : section(`As ${one.names.join(', ')} ${one.names.length === 1 ? 'says' : 'say'}`, users(one)),
      ),
      lists.length > 0 &&
        open.length > 0 &&
        h(
          'p',
          {class: 'notice bad'},
          `Authentication is off on ${counted(open.length, 'broker')}: ${open.map(({address}) => address).join(', ')}.`,
        ),
      lists.length === 0 &&
        open.length > 0 &&
        empty(
          'Authentication is off: anyone who can reach the brokers can use them.',
          'To turn it on, set ',
          h('code', null, 'broker.aclEnable'),
          ' and ',
          h('code', null, 'broker.initAuthenticationUser'),
          ', then restart the brokers.',
        ),
    ];
  },
};
