// The cluster as a drawing: who is the master, who follows, how far behind, and who is missing.

import {h} from './draw.js';
import {link} from './route.js';
import {bytes, duration, rate} from './text.js';

const letter = 7; // the width of one, about
const fitting = (text, width) => {
  const most = Math.floor(width / letter);
  return text.length > most ? `${text.slice(0, Math.max(most - 1, 1))}…` : text;
};

/// How a member is: [kind, words].
function stateOf(one, copy) {
  if (one.missingMs !== undefined) return ['bad', `missing for ${duration(one.missingMs)}`];
  if (one.isStopped !== undefined) return ['bad', one.isStopped ? 'stopped' : 'unknown'];
  if (one.problem) return ['bad', 'not responding'];
  if (one.duty === 'master') return one.acceptsMessages ? ['good', 'accepting messages'] : ['bad', 'refusing messages'];
  if (one.duty === 'slave') {
    const behind = copy?.behindBytes ?? one.behindBytes;
    if (behind > 0 && !copy?.inSync) return ['warn', `${bytes(behind)} behind`];
    return copy && !copy.inSync ? ['warn', 'catching up'] : ['good', 'in sync'];
  }
  return ['warn', one.duty];
}

const registrationMs = 2_000; // a slave that has just started may not be registered yet

/// All brokers. Some are known only to the controllers, or to their master, which waits for them.
export function membersOf({brokers, missing, stopped}) {
  const all = [...brokers, ...missing, ...stopped];
  const known = new Set(all.map(({address}) => address));
  for (const {brokerName, slaves = []} of brokers)
    for (const {address, member, silentMs, inSync} of slaves)
      if ((!inSync || silentMs > registrationMs) && !known.has(address))
        all.push({brokerName, address, member, missingMs: silentMs});
  return all;
}

/// [{name, master, others}] of what the node says, by broker name.
export function namesOf(cluster) {
  const names = new Map();
  for (const one of membersOf(cluster)) {
    if (!names.has(one.brokerName)) names.set(one.brokerName, {name: one.brokerName, members: []});
    names.get(one.brokerName).members.push(one);
  }
  const all = [...names.values()].sort((a, b) => a.name.localeCompare(b.name, 'en', {numeric: true}));
  for (const one of all) {
    one.master = one.members.find(({duty}) => duty === 'master' || duty === 'handing over');
    one.others = one.members
      .filter((member) => member !== one.master)
      .sort((a, b) => a.address.localeCompare(b.address, 'en', {numeric: true}));
  }
  return all;
}

const box = {master: 62, other: 46, gap: 18, indent: 26, top: 30, side: 12};

function member(one, {x, y, width, height, copy, speed, role}) {
  const [kind, words] = stateOf(one, copy);
  const room = width - 24;
  const flow = speed && one.duty === 'master' ? `${rate(speed.in)}/s in, ${rate(speed.out)}/s out` : '';
  const number = one.member ?? one.brokerId;
  return h(
    'a',
    {
      key: `${number} ${one.address}`,
      class: `member ${kind}`,
      href: link('broker', {address: one.address}),
      'aria-label': `${one.brokerName}, ${role} ${number} at ${one.address}: ${words}`,
    },
    h('title', null, `${one.address}\n${words}`),
    h('rect', {x, y, width, height, rx: 6}),
    h('text', {class: 'role', x: x + 12, y: y + 20}, `${role} ${number}`),
    h(
      'text',
      {class: 'state', x: x + width - 12, y: y + 20, 'text-anchor': 'end'},
      `${{good: '✓', warn: '◆', bad: '▲'}[kind]} ${fitting(words, room - letter * (role.length + 3))}`,
    ),
    h('text', {class: 'address', x: x + 12, y: y + 37}, fitting(one.address, room)),
    flow && h('text', {class: 'address', x: x + 12, y: y + 53}, fitting(flow, room)),
  );
}

/// A broker name with its members, below each other.
function family({name, master, others}, {x, y, width, height, speeds}) {
  const inner = width - 2 * box.side;
  const top = y + box.top;
  const placeOf = (i) => top + box.master + box.gap + i * (box.other + box.gap);
  const isSilent = others.some((one) => one.brokerId === 0 && one.problem && one.missingMs === undefined);
  const spine = x + box.side + box.indent / 2;
  return h(
    'g',
    {key: name},
    h('rect', {class: 'family', x, y, width, height, rx: 8}),
    h('text', {class: 'name', x: x + box.side, y: y + 20}, fitting(name, inner)),
    others.map((one, i) => {
      const middle = placeOf(i) + box.other / 2;
      const [kind] = stateOf(
        one,
        master?.slaves?.find(({address}) => address === one.address),
      );
      return h('path', {
        key: `line ${one.address}`,
        class: `copies ${kind}`,
        d: `M${spine} ${top + box.master} V${middle} H${x + box.side + box.indent - 2}`,
      });
    }),
    master
      ? member(master, {
          x: x + box.side,
          y: top,
          width: inner,
          height: box.master,
          speed: speeds.get(master.address),
          role: 'master',
        })
      : h(
          'g',
          {class: 'member bad'},
          h('rect', {x: x + box.side, y: top, width: inner, height: box.master, rx: 6}),
          h('text', {class: 'role', x: x + box.side + 12, y: top + 26}, isSilent ? '▲ master unknown' : '▲ no master'),
          h(
            'text',
            {class: 'address', x: x + box.side + 12, y: top + 45},
            isSilent ? 'it does not respond' : 'sends are refused',
          ),
        ),
    others.map((one, i) =>
      member(one, {
        x: x + box.side + box.indent,
        y: placeOf(i),
        width: inner - box.indent,
        height: box.other,
        copy: master?.slaves?.find(({address}) => address === one.address),
        role: one.missingMs !== undefined || one.problem ? 'broker' : one.duty === 'slave' ? 'slave' : 'replica',
      }),
    ),
  );
}

/// Name servers and controllers: [{key, text, kind}].
function chiefs({nameServers = [], controllers}) {
  return [
    ...nameServers.map(({address, answers}) => ({
      key: `n ${address}`,
      text: `${answers ? '✓' : '▲'} name server ${address}`,
      kind: answers ? 'good' : 'bad',
    })),
    ...controllers.map((one) => ({
      key: `c ${one.controller}`,
      kind: one.problem ? 'bad' : 'good',
      text: one.problem
        ? `▲ controller ${one.controller} does not respond`
        : `✓ controller ${one.id} ${one.leads ? 'leader' : 'follower'}`,
    })),
  ];
}

/// Lays pills out in rows of `width`: [{x, y, width, ...}].
function inRows(pills, width) {
  let x = 0,
    y = 0;
  return pills.map((one) => {
    const own = Math.min(one.text.length * letter + 18, width);
    if (x > 0 && x + own > width) [x, y] = [0, y + 32];
    const placed = {...one, x, y, width: own};
    x += own + 8;
    return placed;
  });
}

/// `speeds`: {in, out} a second, by address. `width` in pixels.
export function picture(cluster, speeds, width) {
  const families = namesOf(cluster);
  const gap = 14;
  const columns = Math.max(1, Math.min(Math.floor((width + gap) / (250 + gap)), families.length));
  const own = Math.min((width - gap * (columns - 1)) / columns, 380);
  const heightOf = ({others}) => box.top + box.master + others.length * (box.other + box.gap) + box.side;
  const pills = inRows(chiefs(cluster), width);
  let y = pills.length > 0 ? pills.at(-1).y + 24 + 18 : 0;
  const drawn = [];
  for (let first = 0; first < families.length; first += columns) {
    const row = families.slice(first, first + columns);
    const height = Math.max(...row.map(heightOf));
    row.forEach((one, i) => drawn.push(family(one, {x: i * (own + gap), y, width: own, height, speeds})));
    y += height + gap;
  }
  return h(
    'svg',
    {
      class: 'picture',
      role: 'group',
      'aria-label': 'The cluster',
      width,
      height: Math.max(y - gap, 1) + 2,
      viewBox: `-1 -1 ${width + 2} ${Math.max(y - gap, 1) + 2}`,
    },
    pills.map((one) =>
      h(
        'g',
        {key: one.key, class: `chief ${one.kind}`},
        h('rect', {x: one.x, y: one.y, width: one.width, height: 24, rx: 12}),
        h(
          'text',
          {x: one.x + one.width / 2, y: one.y + 16, 'text-anchor': 'middle'},
          fitting(one.text, one.width - 10),
        ),
      ),
    ),
    drawn,
  );
}
