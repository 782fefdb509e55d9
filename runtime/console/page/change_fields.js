// What the dialogs of several subjects share.

import {link} from './route.js';

export const go = (page, fields) => () => {
  location.hash = link(page, fields);
};

/// Fields that few people need.
export const rare = (...fields) => fields.map((field) => ({...field, isRare: true}));

export const brokerChoice = rare(
  {name: 'broker', label: 'Only on this broker'},
  {name: 'cluster', label: 'Only on brokers of this cluster'},
);
