// Figures, sizes and times as people read them. The node's clock counts, not the browser's.

import {h} from './draw.js';

const second = 1000,
  minute = 60 * second,
  hour = 60 * minute,
  day = 24 * hour;
let ahead = 0; // of the browser's clock

/// The node has just said that it is `time`.
export function setClock(time) {
  const difference = time - Date.now();
  if (Math.abs(difference - ahead) > 10 * second) ahead = difference;
}

export const now = () => Date.now() + ahead;

const whole = new Intl.NumberFormat('en', {maximumFractionDigits: 0});
const short = new Intl.NumberFormat('en', {maximumFractionDigits: 1});

export const count = (number) => whole.format(number);

/// "1 queue", "2 queues".
export const counted = (number, noun, many = `${noun}s`) => `${count(number)} ${number === 1 ? noun : many}`;

export function rate(perSecond) {
  if (perSecond > 0 && perSecond < 0.05) return '< 0.1';
  return perSecond < 10 ? short.format(perSecond) : whole.format(perSecond);
}

export function bytes(number) {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  for (; number >= 1024 && unit + 1 < units.length; ++unit) number /= 1024;
  return `${unit === 0 ? whole.format(number) : number.toFixed(1)} ${units[unit]}`;
}

export function milliseconds(number) {
  if (number === 0) return '0 ms';
  if (number >= second) return `${short.format(number / second)} s`;
  return `${number >= 10 ? whole.format(number) : number.toFixed(number >= 1 ? 1 : 2)} ms`;
}

/// "3 min", "1 h 59 min".
export function duration(length) {
  if (length < minute) return `${Math.max(Math.floor(length / second), 0)} s`;
  if (length < hour) return `${Math.floor(length / minute)} min`;
  const minutes = Math.floor((length % hour) / minute);
  if (length < 10 * hour && minutes > 0) return `${Math.floor(length / hour)} h ${minutes} min`;
  if (length < 2 * day) return `${Math.floor(length / hour)} h`;
  return `${Math.floor(length / day)} days`;
}

const two = (number) => String(number).padStart(2, '0');

/// "17:04:31", as the browser's place has it.
export function clockTime(time) {
  const date = new Date(time);
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/// "2026-12-24 17:04:31.250"
export function exactTime(time) {
  const date = new Date(time);
  return (
    `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ` +
    `${clockTime(time)}.${String(date.getMilliseconds()).padStart(3, '0')}`
  );
}

const zoned = new Intl.DateTimeFormat('en', {timeZoneName: 'short'});

/// The browser's time zone at that time: "UTC", "GMT+8".
export const zone = (time = now()) => zoned.formatToParts(time).find(({type}) => type === 'timeZoneName').value;

const stamp = (time, text) =>
  h('time', {datetime: new Date(time).toISOString(), title: `${exactTime(time)} ${zone(time)}`}, text);

/// "3 min ago", and the exact time for those who point at it.
export const ago = (time) => (time > 0 ? stamp(time, `${duration(now() - time)} ago`) : '–');
/// "3 min": how long something waits.
export const age = (time) => (time > 0 ? stamp(time, duration(now() - time)) : '–');
/// "in 3 min"
export const until = (time) => stamp(time, time > now() ? `in ${duration(time - now())}` : 'now');
/// The time of day and its zone; with the date when that was another day.
export function at(time) {
  const isToday = new Date(time).toDateString() === new Date(now()).toDateString();
  return stamp(time, `${isToday ? clockTime(time) : exactTime(time).slice(0, 16)} ${zone(time)}`);
}

/// A lag, marked if it is an estimate or if a part is unknown.
export function lagText({lag, lagAccuracy}) {
  if (lagAccuracy === 'unknown') return lag === 0 ? '?' : `${count(lag)}+?`;
  return lagAccuracy === 'estimated' ? `~${count(lag)}` : count(lag);
}
