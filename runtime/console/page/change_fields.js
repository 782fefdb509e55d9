// What the dialogs of several subjects share.

import {link} from './route.js';

/// ['--queues', 8] when there is a value, else nothing.
export const option = (name, value) => (value === '' || value === undefined || value === null ? [] : [name, value]);
/// Commands take times in UTC with a Z.
export const utc = (local) => (local ? `${new Date(local).toISOString().slice(0, 19)}Z` : '');
export const go = (page, fields) => () => {
  location.hash = link(page, fields);
};

/// Fields that few people need. Each has the name of its option.
export const rare = (...fields) => fields.map((field) => ({...field, isRare: true}));
export const optionsOf = (fields, values) =>
  fields.flatMap(({name, is}) => {
    const [word, value] = [`--${name}`, values[name]];
    if (is === 'check') return value ? [word] : [];
    if (is === 'long') return value.split('\n').flatMap((line) => option(word, line));
    return option(word, is === 'time' ? utc(value) : value);
  });

export const oneBroker = {name: 'broker', label: 'Only on this broker'};
export const brokerChoice = rare(oneBroker, {name: 'cluster', label: 'Only on brokers of this cluster'});
export const queueChoice = rare(oneBroker, {name: 'queue', label: 'Only in this queue', is: 'number'});
