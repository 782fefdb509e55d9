// The plan of a change, as the node has made it.

import {h} from './draw.js';

const valueOf = (text) => text || '–';

const stepRow = ({broker, subject, field, before, after, effect}) =>
  h(
    'tr',
    null,
    [broker, field ? `${subject}: ${field}` : subject, before, effect ? `${after} (${effect})` : after].map((text) =>
      h('td', null, valueOf(text)),
    ),
  );

const stepTable = (steps) =>
  h(
    'div',
    {class: 'steps', tabindex: '0', role: 'group', 'aria-label': 'What will change'},
    h(
      'table',
      null,
      h(
        'thead',
        null,
        h(
          'tr',
          null,
          ['Broker', 'What', 'Before', 'After'].map((title) => h('th', {scope: 'col'}, title)),
        ),
      ),
      h('tbody', null, steps.map(stepRow)),
    ),
  );

const unchangedText = (losses) =>
  losses.length > 0 ? 'No value changes on the running brokers.' : 'There is nothing to change.';

export const planView = ({steps, losses, warnings}) => [
  losses.map(({text}) => h('p', {class: 'loss'}, h('strong', null, 'Loss: '), text)),
  warnings.map((text) => h('p', {class: 'caution'}, h('strong', null, 'Warning: '), text)),
  steps.length > 0 ? stepTable(steps) : h('p', {class: 'unchanged'}, unchangedText(losses)),
];
