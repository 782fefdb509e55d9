// The first page: is all well? And the page of one broker.

import {ask} from './ask.js';
import * as changes from './changes.js';
import {chart, flows} from './charts.js';
import {change, may} from './dialog.js';
import {h} from './draw.js';
import {choice, empty, facts, figures, heading, section, sectionWith, sentence, table, tag} from './parts.js';
import {membersOf, namesOf, picture} from './picture.js';
import {here, link} from './route.js';
import {ago, at, bytes, count, counted, duration, milliseconds, rate} from './text.js';

const activitiesMax = 1_800;
let activities = []; // since the console's node started, or an hour
let last = null;
const speeds = new Map(); // by address

/// The cluster now; what has happened before is asked for once.
async function lookAtCluster() {
  const seen = await ask('cluster', {since: activities.at(-1)?.at});
  activities = [...activities, ...seen.activities].slice(-activitiesMax);
  if (last && seen.at > last.at) measure(seen);
  if (!last || seen.at > last.at) last = seen;
  return seen;
}

function measure(seen) {
  const seconds = (seen.at - last.at) / 1000;
  speeds.clear();
  for (const one of seen.brokers) {
    const before = last.brokers.find(({address}) => address === one.address);
    if (one.startedAt !== undefined && before?.startedAt === one.startedAt)
      speeds.set(one.address, {
        in: (one.messagesIn - before.messagesIn) / seconds,
        out: (one.messagesOut - before.messagesOut) / seconds,
      });
  }
}

/// Where more is said about a finding of a group.
const placeOf = (what) => (what.endsWith(' dead letters') ? 'dead-letters' : 'group');

const kinds = {trouble: ['bad', 'problem'], risk: ['warn', 'risk'], note: ['plain', 'note']};

function findings({findings: list, findingCounts: counts}) {
  if (list.length === 0) return null;
  const unlisted = Object.values(counts).reduce((sum, one) => sum + one, 0) - list.length;
  return h(
    'ul',
    {class: 'findings'},
    list.map(({weight, what, wayOut, group}) =>
      h(
        'li',
        {class: kinds[weight][0]},
        tag(...kinds[weight]),
        h('div', null, h('p', null, sentence(what)), wayOut && h('p', {class: 'soft'}, wayOut)),
        group && h('a', {class: 'button', href: link(placeOf(what), {group})}, 'Inspect'),
      ),
    ),
    unlisted > 0 &&
      h('li', {key: 'others'}, h('a', {href: link('groups')}, `${counted(unlisted, 'other finding')}: see the groups`)),
  );
}

function verdict({findingCounts: {trouble, risk}}) {
  if (trouble > 0) return [h('span', {class: 'bad'}, '▲ '), counted(trouble, 'problem')];
  if (risk > 0) return [h('span', {class: 'warn'}, '◆ '), `Running, with ${counted(risk, 'risk')}`];
  return [h('span', {class: 'good'}, '✓ '), 'No problems found'];
}

function charts(isKnown) {
  const times = activities.map((one) => one.at);
  const now = activities.at(-1) ?? {in: 0, out: 0, half: 0, worst: 0};
  const most = here().fields.span === '60' ? 60 : 10;
  const line = (name, field, colour, text, dash) => ({
    name,
    colour,
    dash,
    now: isKnown ? text(now[field]) : 'unknown',
    values: activities.map((one) => one[field]),
  });
  const perSecond = (value) => `${rate(value)}/s`;
  const spent = (value) => (value > 0 ? milliseconds(value) : '–');
  return [
    chart({
      title: 'Messages',
      times,
      most,
      text: perSecond,
      lines: [line('in', 'in', 'first', perSecond), line('out', 'out', 'second', perSecond, [6, 3])],
    }),
    chart({
      title: 'Send latency',
      times,
      most,
      text: milliseconds,
      lines: [line('median', 'half', 'first', spent), line('99 %', 'worst', 'second', spent, [6, 3])],
    }),
  ];
}

const events = ({events: all}) =>
  h(
    'ol',
    {class: 'events', 'aria-live': 'polite'},
    all
      .slice(-40)
      .reverse()
      .map(({at: when, bad, what}) =>
        h(
          'li',
          {key: `${when} ${what}`, class: bad ? 'bad' : ''},
          at(when),
          h('span', null, bad && h('span', {'aria-hidden': 'true'}, '▲ '), what),
        ),
      ),
  );

/// Why a replica reports nothing; empty: it does.
function absenceOf(one) {
  if (one.missingMs !== undefined) return 'missing';
  if (one.isStopped !== undefined) return one.isStopped ? 'stopped' : 'unknown';
  return one.problem ? 'silent' : '';
}

const controllers = ({controllers: rows}) =>
  table({
    label: 'Controllers',
    isStacked: true,
    rows,
    keyOf: ({controller}) => controller,
    columns: [
      {title: 'Controller', is: 'main', cell: ({controller}) => controller},
      {title: 'State', cell: (one) => (one.problem ? tag('bad', 'silent') : one.leads ? 'leader' : 'follower')},
      may.administer && {
        title: '',
        cell: ({controller}) =>
          h(
            'span',
            {class: 'actions'},
            change('Replace', () => changes.replaceController(controller)),
            change('Remove', () => changes.removeController(controller), 'danger'),
          ),
      },
    ].filter(Boolean),
  });

function overview(cluster, answering) {
  const all = membersOf(cluster);
  const version = `version ${cluster.version} (${cluster.commit})`;
  if (all.length === 0) return `No broker is registered, ${version}`;
  const name = all.find((one) => one.cluster)?.cluster ?? 'The cluster';
  return `${name}: ${answering} of ${counted(all.length, 'broker')} answer, ${version}`;
}

function brokers(cluster) {
  const rows = namesOf(cluster).flatMap(({master, others}) => [master, ...others].filter(Boolean));
  return table({
    label: 'Brokers',
    rows,
    keyOf: (one) => `${one.brokerName} ${one.member} ${one.address}`,
    nothing: empty('No broker is registered.'),
    columns: [
      {
        title: 'Broker',
        is: 'main',
        cell: (one) =>
          h('a', {href: link('broker', {address: one.address})}, `${one.brokerName} ${one.member ?? one.brokerId}`),
      },
      {title: 'State', cell: (one) => (absenceOf(one) ? tag('bad', absenceOf(one)) : one.duty)},
      {title: 'Address', is: 'wide', cell: (one) => one.address},
      {title: 'In/s', is: 'number', cell: (one) => rateOf(one, 'in')},
      {title: 'Out/s', is: 'number', cell: (one) => rateOf(one, 'out')},
      {
        title: 'Log',
        is: 'number wide',
        cell: (one) => (one.logMax === undefined ? '' : bytes(one.logMax - one.logMin)),
      },
      {title: 'Disk', is: 'number wide', cell: (one) => (one.diskUsedPercent ? `${one.diskUsedPercent} %` : '')},
      {title: 'Memory', is: 'number wide', cell: (one) => (one.memoryBytes ? bytes(one.memoryBytes) : '')},
      {title: 'Up since', is: 'number wide', cell: (one) => (one.startedAt ? ago(one.startedAt) : '')},
    ],
  });
}

const rateOf = ({address}, field) => (speeds.has(address) ? rate(speeds.get(address)[field]) : '–');

let pictureWidth = 320; // a drawing has no lines that break by themselves

function measurePlace(place) {
  if (place.clientWidth === pictureWidth) return;
  pictureWidth = place.clientWidth;
  queueMicrotask(() => window.dispatchEvent(new Event('resize')));
}

export const clusterPage = {
  title: () => 'Cluster',
  load: lookAtCluster,
  draw(cluster) {
    const answering = cluster.brokers.filter(({problem}) => !problem).length;
    return [
      heading(verdict(cluster), overview(cluster, answering)),
      findings(cluster),
      h(
        'div',
        {class: 'sides'},
        section('The cluster', h('div', {drawn: measurePlace}, picture(cluster, speeds, pictureWidth))),
        section('Recent events', events(cluster)),
      ),
      sectionWith(
        'Traffic',
        choice('Time', 'span', ['10 minutes', ''], ['an hour', '60']),
        h('div', {class: 'charts'}, charts(answering > 0)),
      ),
      section('Brokers', brokers(cluster)),
      cluster.controllers.length > 0 &&
        sectionWith('Controllers', may.administer && change('Add', changes.addController), controllers(cluster)),
    ];
  },
};

const byAddress = (cluster, address) => membersOf(cluster).find((one) => one.address === address);

export const brokerPage = {
  title: ({address}) => `Broker ${address}`,
  load: lookAtCluster,
  draw(cluster, {address}) {
    const one = byAddress(cluster, address);
    if (!one) return [heading(`Broker ${address}`, 'The cluster knows no replica at this address.')];
    const number = one.member ?? one.brokerId;
    const title = `${one.brokerName} ${number}`;
    if (absenceOf(one)) return absentBroker(cluster, one, title);
    const isElected = cluster.controllers.length > 0 && one.duty === 'slave';
    const hasOthers = membersOf(cluster).some(({brokerName}) => brokerName !== one.brokerName);
    const tier = cluster.tiers?.find(({brokerName}) => brokerName === one.brokerName);
    const speed = speeds.get(address);
    return [
      heading(
        title,
        `${one.duty} at ${address}`,
        may.administer && isElected && change('Make it the master', changes.promote(one.brokerName, number)),
        may.administer && one.duty === 'master' && hasOthers && change('Drain it', changes.drain(one.brokerName)),
        h('a', {class: 'button', href: link('settings', {broker: address})}, 'Settings'),
      ),
      one.problems.map((problem) => h('p', {class: 'notice bad', key: problem}, sentence(problem))),
      !one.acceptsMessages &&
        one.duty === 'master' &&
        h('p', {class: 'notice bad'}, `It is not accepting messages: ${one.refusal}`),
      figures(
        ['In', speed ? `${rate(speed.in)}/s` : '–'],
        ['Out', speed ? `${rate(speed.out)}/s` : '–'],
        ['Topics', count(one.topics)],
        ['Groups', count(one.groups)],
        ['Memory', bytes(one.memoryBytes)],
        one.diskUsedPercent > 0 && ['Disk', `${one.diskUsedPercent} %`],
      ),
      speed && flows(address, cluster.at, speed),
      one.slaves.length > 0 && section('Slaves', slaves(one)),
      section(
        'More',
        facts([
          ['Version', one.version],
          ['Up since', at(one.startedAt)],
          ['Cluster', one.cluster],
          ['Replicates from', one.copiesFrom],
          ['Replication lag', one.behindBytes > 0 ? bytes(one.behindBytes) : ''],
          [
            'Log',
            `${bytes(one.logMax - one.logMin)}, of which ${bytes(one.logMax - one.logFlushed)} are not synced yet`,
          ],
          ['Tier', tier?.location],
          ['Retention with the tier', tier?.retention],
          ['Open files', count(one.openFiles)],
          ['Scheduled messages', count(one.delayed)],
          ['Open transactions', count(one.transactions)],
          ['Stored since its start', count(one.messagesIn)],
          ['Read since its start', count(one.messagesOut)],
        ]),
      ),
    ];
  },
};

function absentBroker(cluster, one, title) {
  const isGone = (replica) => replica.missingMs !== undefined || replica.isStopped !== undefined;
  const replicas = membersOf(cluster).filter(({brokerName}) => brokerName === one.brokerName);
  return [
    heading(
      title,
      one.address,
      may.administer && [
        isGone(one) && one.address && change('Forget it', () => changes.forgetReplica(one), 'danger'),
        replicas.length > 1 &&
          replicas.every(isGone) &&
          change(`Forget ${one.brokerName}`, () => changes.forgetBroker(one.brokerName), 'danger'),
      ],
    ),
    h(
      'p',
      {class: 'notice bad'},
      isGone(one)
        ? `It is ${one.problem ?? `missing for ${duration(one.missingMs)}`}. ` +
            'Start it again with the same store: nothing is lost.'
        : sentence(one.problem),
    ),
  ];
}

const slaves = ({slaves: list}) =>
  table({
    label: 'Slaves',
    rows: list,
    keyOf: (one) => one.address,
    columns: [
      {
        title: 'Slave',
        is: 'main',
        cell: (one) => h('a', {href: link('broker', {address: one.address})}, `${one.member} at ${one.address}`),
      },
      {title: 'State', cell: (one) => (one.inSync ? tag('good', 'in sync') : tag('warn', 'behind'))},
      {title: 'Behind', is: 'number', cell: (one) => (one.behindBytes < 0 ? '–' : bytes(one.behindBytes))},
      {title: 'Last seen', is: 'number', cell: (one) => `${duration(one.silentMs)} ago`},
    ],
  });
