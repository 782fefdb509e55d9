// Lines over time, drawn by Chart.js (a script of its own in console.html).

import {h} from './draw.js';
import {clockTime, count, now, rate} from './text.js';

const minute = 60_000;

/// `name` of a colour in console.css, as it is now: light or dark.
const colour = (name) => getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();

/// `lines`: {name, now, colour, dash, values}, a value for each of `times`; `now` is shown beside the name.
/// `text(value)` writes a value. `span` says how many minutes are shown; else as many as there are, and `most`
/// at most.
export function chart({title, times, lines, text, most = 10, span = fittingSpan(times, most)}) {
  const latest = lines.map((line) => `${line.name} ${line.now}`).join(', ');
  return h(
    'figure',
    {class: 'chart', key: title},
    h(
      'figcaption',
      null,
      h('strong', null, title),
      lines.map((line) =>
        h(
          'span',
          {class: 'legend', key: line.name},
          h('i', {
            class: line.dash ? 'dashed' : '',
            style: {'border-color': `var(--${line.colour})`},
            'aria-hidden': 'true',
          }),
          `${line.name} `,
          h('b', null, line.now),
        ),
      ),
    ),
    h(
      'div',
      {class: 'plot'},
      h('canvas', {
        role: 'img',
        'aria-label': `${title}: ${latest}`,
        drawn: (canvas) => plot(canvas, {times, lines, text, span}),
      }),
    ),
  );
}

const drawn = new Set();

function chartOf(canvas) {
  for (const one of drawn) if (!one.canvas.isConnected && drawn.delete(one)) one.destroy();
  canvas.chart ??= new Chart(canvas, {type: 'line', data: {datasets: []}, options: optionsOf()});
  drawn.add(canvas.chart);
  return canvas.chart;
}

const fittingSpan = (times, most) => Math.min(Math.max((now() - (times[0] ?? now())) / minute + 0.02, 1), most);

function plot(canvas, {times, lines, text, span}) {
  const shown = chartOf(canvas);
  const {data, options} = shown;
  const end = Math.max(now(), times.at(-1) ?? 0);
  const begin = end - span * minute;
  const first = Math.max(times.findIndex((time) => time >= begin) - 1, 0);
  lines.forEach((line, i) => {
    data.datasets[i] = Object.assign(data.datasets[i] ?? {}, {
      label: line.name,
      borderColor: colour(line.colour),
      borderDash: line.dash ?? [],
      borderWidth: 2,
      pointRadius: times.length - first > 1 ? 0 : 3, // one value makes no line
      pointHitRadius: 8,
      backgroundColor: colour(line.colour),
      data: times.slice(first).map((x, at) => ({x, y: line.values[first + at]})),
    });
  });
  data.datasets.length = lines.length;
  const {x, y} = options.scales;
  Object.assign(x, {min: begin, max: end});
  x.ticks.stepSize = (span / 5) * minute;
  x.ticks.callback = (time) => (span < 5 ? clockTime(time) : clockTime(time).slice(0, 5));
  for (const axis of [x, y]) Object.assign(axis.ticks, {color: colour('soft')});
  y.grid.color = colour('line');
  y.ticks.callback = (value) => (text === count && value % 1 !== 0 ? '' : text(value));
  options.plugins.tooltip.callbacks.label = (point) => `${point.dataset.label}: ${text(point.parsed.y)}`;
  shown.update('none');
}

const optionsOf = () => ({
  animation: false,
  maintainAspectRatio: false,
  parsing: false,
  normalized: true,
  interaction: {mode: 'index', intersect: false},
  font: {family: 'system-ui'},
  plugins: {
    legend: {display: false},
    decimation: {enabled: true, algorithm: 'min-max'},
    tooltip: {callbacks: {title: ([point]) => (point ? clockTime(point.parsed.x) : '')}},
  },
  scales: {
    x: {type: 'linear', grid: {display: false}, ticks: {maxRotation: 0, autoSkipPadding: 16}},
    y: {beginAtZero: true, suggestedMax: 1, grid: {drawBorder: false}, ticks: {maxTicksLimit: 5}},
  },
});

const valuesMax = 1_800;
let kept = {of: '', times: [], values: []};

/// The messages in and out of `name` since its page was opened. `now`: {in, out} a second at `time`.
export function flows(name, time, now) {
  if (kept.of !== name) kept = {of: name, times: [], values: []};
  if (kept.times.at(-1) !== time) {
    kept.times.push(time);
    kept.values.push(now);
    if (kept.times.length > valuesMax) {
      kept.times.shift();
      kept.values.shift();
    }
  }
  const text = (value) => `${rate(value)}/s`;
  const line = (field, colour, dash) => ({
    name: field,
    colour,
    dash,
    now: text(now[field]),
    values: kept.values.map((value) => value[field]),
  });
  return h(
    'div',
    {class: 'charts'},
    chart({
      title: 'Messages since this page was opened',
      times: kept.times,
      text,
      lines: [line('in', 'first'), line('out', 'second', [6, 3])],
    }),
  );
}
