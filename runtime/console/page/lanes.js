// The lanes of a group, beside their parent.

import {change} from './dialog.js';
import {h} from './draw.js';
import {groupLink, table} from './parts.js';
import {count} from './text.js';

const setLane = ({parent, group, percent}) => ({
  title: `Share of ${group}`,
  verb: 'Set it',
  fields: [{name: 'percent', label: 'Percent of the keys', is: 'number', value: percent, isNeeded: true}],
  change: 'lane-set',
  given: {parent, lane: group},
});

const closeLane = ({parent, group}) => ({
  title: `Close the lane ${group}?`,
  verb: 'Close it',
  about: `${parent} gets its unfinished messages and retries, and all new messages.`,
  change: 'lane-close',
  given: {parent, lane: group},
});

const actions = (lane) =>
  ['open', 'absent'].includes(lane.state) &&
  h(
    'div',
    {class: 'actions'},
    change('Change', () => setLane(lane)),
    change('Close', () => closeLane(lane), 'danger'),
  );

export const laneTable = (lanes) => [
  table({
    label: 'Lanes',
    rows: lanes,
    keyOf: ({group}) => group,
    columns: [
      {title: 'Group', is: 'main', cell: ({group}) => groupLink(group)},
      {title: 'State', cell: ({state}) => state},
      {title: 'Gets', cell: ({share}) => share},
      {title: 'Received/min', is: 'number', cell: ({receivedLastMinute}) => count(receivedLastMinute)},
      {title: 'Failed/min', is: 'number', cell: ({failedLastMinute}) => count(failedLastMinute)},
      {title: 'Lag', is: 'number', cell: ({lag}) => count(lag)},
      {title: 'Members', is: 'number wide', cell: ({memberCount}) => count(memberCount)},
      {title: 'Actions', cell: actions},
    ],
  }),
  lanes.map(({group, problem}) => problem && h('p', {class: 'notice warn', key: group}, `◆ ${group}: ${problem}.`)),
];
