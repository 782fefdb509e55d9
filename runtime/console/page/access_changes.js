// The dialogs for users and their permissions.

import {changeAccess} from './ask.js';

// Users and what they may do. The requests are RocketMQ's (RequestCode.java).
const codes = {createUser: 3001, updateUser: 3002, deleteUser: 3003, setPolicy: 3007, deletePolicy: 3008};

const access = (code, fields, body) => async () => {
  const {problems, missing} = await changeAccess({code: codes[code], fields, body});
  if (problems.length > 0) throw new Error(problems.join('\n'));
  return missing.length === 0
    ? 'Done, on every broker.'
    : `Done, but not on ${missing.join(', ')}: these are missing. Repeat it when they are back.`;
};

const userFields = (user) => [
  {
    name: 'password',
    label: 'Password',
    is: 'secret',
    isNeeded: !user,
    help: user && 'Leave it empty to keep the old one.',
  },
  {
    name: 'userType',
    label: 'Permissions',
    is: 'choice',
    value: user?.userType ?? 'Normal',
    options: [
      ['Normal', 'what policies allow'],
      ['Super', 'everything'],
    ],
  },
  {
    name: 'userStatus',
    label: 'State',
    is: 'choice',
    value: user?.userStatus ?? 'enable',
    options: [
      ['enable', 'enabled'],
      ['disable', 'disabled'],
    ],
  },
];

const userOf = ({username, password, userType, userStatus}) => ({
  username,
  userType,
  userStatus,
  ...(password ? {password} : {}),
});

export const createUser = () => ({
  title: 'New user',
  verb: 'Create the user',
  fields: [{name: 'username', label: 'Name', isNeeded: true}, ...userFields()],
  carryOut: (values) => access('createUser', {username: values.username}, userOf(values))(),
});

export const changeUser = (user) => ({
  title: `Change ${user.username}`,
  verb: 'Change the user',
  fields: userFields(user),
  carryOut: (values) => access('updateUser', {username: user.username}, userOf({...values, username: user.username}))(),
});

export const deleteUser = (name) => ({
  title: `Delete ${name}?`,
  verb: 'Delete the user',
  danger: true,
  about: 'Programs that connect as this user are refused from now on.',
  carryOut: access('deleteUser', {username: name}),
});

const rights = [
  ['All', 'everything'],
  ['Pub', 'send'],
  ['Sub', 'consume'],
  ['Pub,Sub', 'send and consume'],
  ['Get,List', 'read its metadata'],
  ['Create,Update,Delete', 'create, change and delete it'],
];

export const setPolicy = (name) => ({
  title: `Permissions of ${name}`,
  verb: 'Set it',
  fields: [
    {
      name: 'decision',
      label: name,
      is: 'choice',
      options: [
        ['Allow', 'may'],
        ['Deny', 'may not'],
      ],
      value: 'Allow',
    },
    {name: 'actions', label: 'do this', is: 'choice', options: rights, value: 'Pub,Sub'},
    {
      name: 'resource',
      label: 'with',
      value: 'Topic:*',
      isNeeded: true,
      help: 'Topic:orders, Topic:shop* or Group:billing; * is everything.',
    },
    {name: 'source', label: 'from these addresses', placeholder: 'everywhere', help: 'Such as 10.0.0.* or 192.168.1.7'},
  ],
  carryOut: ({decision, actions, resource, source}) =>
    access(
      'setPolicy',
      {subject: `User:${name}`},
      {
        subject: `User:${name}`,
        policies: [
          {
            policyType: 'Custom',
            entries: [
              {resource, decision, actions: actions.split(','), sourceIps: source ? source.split(/[ ,;]+/) : []},
            ],
          },
        ],
      },
    )(),
});

export const deletePolicy = (name, {resource, policyType}) => ({
  title: 'Delete this policy?',
  verb: 'Delete it',
  danger: true,
  about: `It says what ${name} may do with ${resource}.`,
  carryOut: access('deletePolicy', {subject: `User:${name}`, resource, policyType}),
});
