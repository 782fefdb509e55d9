// Everything that can be changed, as questions for `askFirst`.

export * from './access_changes.js';
export * from './cluster_changes.js';
export * from './delivery_changes.js';
export * from './drain_changes.js';
export * from './group_changes.js';
export * from './send_changes.js';
export * from './timer_changes.js';
export * from './topic_changes.js';
