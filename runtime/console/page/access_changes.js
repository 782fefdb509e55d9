// The dialogs for users and their permissions. `cluster` has the user.

const types = [
  ['false', 'what policies allow'],
  ['true', 'everything'],
];
const states = [
  ['true', 'enabled'],
  ['false', 'disabled'],
];

export const createUser = (cluster) => ({
  title: 'New user',
  verb: 'Create the user',
  change: 'user-create',
  given: {cluster},
  fields: [
    {name: 'username', label: 'Name', isNeeded: true},
    {name: 'password', label: 'Password', is: 'secret', isNeeded: true},
    {name: 'isSuper', label: 'Permissions', is: 'choice', options: types, value: 'false'},
    {name: 'isEnabled', label: 'State', is: 'choice', options: states, value: 'true'},
  ],
});

export const changeUser = (cluster, username) => ({
  title: `Change ${username}`,
  verb: 'Change the user',
  change: 'user-update',
  given: {cluster, username},
  fields: [
    {name: 'password', label: 'Password', is: 'secret', help: 'Leave it empty to keep the old one.'},
    {name: 'isSuper', label: 'Permissions', is: 'choice', options: [['', 'unchanged'], ...types]},
    {name: 'isEnabled', label: 'State', is: 'choice', options: [['', 'unchanged'], ...states]},
  ],
});

export const deleteUser = (cluster, username) => ({
  title: `Delete ${username}?`,
  verb: 'Delete the user',
  danger: true,
  change: 'user-delete',
  given: {cluster, username},
});

const rights = [
  ['All', 'everything'],
  ['Pub', 'send'],
  ['Sub', 'consume'],
  ['Pub,Sub', 'send and consume'],
  ['Get,List', 'read it and its metadata'],
  ['Create,Update,Delete', 'create, change and delete it'],
];

export const setPolicy = (cluster, username) => ({
  title: `Permissions of ${username}`,
  verb: 'Set it',
  change: 'acl-set',
  given: {cluster, username},
  fields: [
    {
      name: 'allows',
      label: username,
      is: 'choice',
      options: [
        ['true', 'may'],
        ['false', 'may not'],
      ],
      value: 'true',
    },
    {name: 'actions', label: 'do this', is: 'choice', options: rights, value: 'Pub,Sub'},
    {
      name: 'resource',
      label: 'with',
      placeholder: 'Topic:orders',
      isNeeded: true,
      help: 'Topic:orders, Topic:shop* or Group:billing; * is everything.',
    },
    {
      name: 'sources',
      label: 'from these addresses',
      placeholder: 'everywhere',
      help: 'Such as 10.0.0.* or 10.1.0.0/16',
    },
    {name: 'replaces', label: 'Replace the whole policy for this resource', is: 'check'},
  ],
});

export const deletePolicy = (cluster, username, {resource, policyType}) => ({
  title: 'Delete this policy?',
  verb: 'Delete it',
  danger: true,
  change: 'acl-remove',
  given: {cluster, username, resource, policyType},
});
