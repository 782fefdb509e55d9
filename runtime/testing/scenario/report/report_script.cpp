#include "runtime/testing/scenario/report/report_parts.hpp"

namespace cafmq::scenario {

// Times are microseconds of the story. Texts of the run reach the page as text nodes only.
constinit const std::string_view report_script = R"js(
const run = JSON.parse(document.getElementById("run").textContent);
const timeline = document.getElementById("timeline");
const board = timeline.querySelector(".board");
const rules = timeline.querySelector(".rules");
const moments = [...document.querySelectorAll(".account li")].map(item => ({
  at: +item.dataset.at, until: +(item.dataset.until ?? item.dataset.at), who: item.dataset.who, kind: item.dataset.kind, label: item.dataset.label,
  words: item.querySelector("span").textContent }));
const clients = new Set(run.lanes.filter(lane => /sender|member|program/.test(lane.kind)).map(lane => lane.name));
const manyMembers = run.lanes.filter(lane => lane.kind === "member").length > 12;
const heights = { axis: 24, flags: 16, fault: 20, election: 22, name_server: 30, controller: 30, program: 30, broker: 46, sender: 54, group: 46, member: manyMembers ? 24 : 42 };
const view = { from: 0, to: run.end };
let width = 1, rows = [], pinned = null, pointed = null, drawing = 0;

const clamp = (value, least, most) => Math.min(Math.max(value, least), most);
const x = at => (at - view.from) / (view.to - view.from) * width;
const seconds = at => `${+(at / 1e6).toFixed(6)} s`;
const rounded = (at, step) => Math.round(at / step) * step;
const withCommas = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const count = number => withCommas.format(number);

// --- numbers: a lane has one for each slice of time; -n stands for n zeros

function unpacked(numbers) {
  const all = [];
  for (const number of numbers)
    if (number < 0) for (let i = 0; i < -number; ++i) all.push(0);
    else all.push(number);
  return all;
}

const edges = run.time.flatMap(([begin, step, slices]) => Array.from({ length: slices }, (_, i) => begin + i * step));
edges.push(edges.length ? edges.at(-1) + run.time[run.time[1][2] ? 1 : 0][1] : 1);
const [[, storySlice, storySlices], [healingBegin, healingSlice, healingSlices]] = run.time;
function sliceAt(at) {
  const slice = at < healingBegin || !healingSlices ? at / storySlice
    : storySlices + (at - healingBegin) / healingSlice;
  return clamp(Math.floor(slice), 0, edges.length - 2);
}

function summed(numbers) {
  const sums = [0];
  for (const number of unpacked(numbers)) sums.push(sums.at(-1) + number);
  return sums;
}

/// How many there were until `at`.
function until(sums, at) {
  if (at >= edges.at(-1)) return sums.at(-1);
  const slice = sliceAt(at), part = (at - edges[slice]) / (edges[slice + 1] - edges[slice]);
  return sums[slice] + (sums[slice + 1] - sums[slice]) * clamp(part, 0, 1);
}

/// Where nothing happens for two slices or more: beginnings and ends.
function gapsIn(sums) {
  const gaps = [];
  for (let i = 1, begin = 0; i < sums.length; ++i) {
    if (sums[i] === sums[i - 1] && i < sums.length - 1) continue;
    if (i - begin > 2) gaps.push([edges[begin], edges[i - 1]]);
    begin = i;
  }
  return gaps;
}

for (const lane of run.lanes) {
  lane.gaps = {};
  for (const key of ["sent", "acknowledged", "consumed"])
    if (lane[key]) lane.gaps[key] = gapsIn(lane[key] = summed(lane[key]));
  if (lane.lag) lane.lag = unpacked(lane.lag);
  const changes = moments.filter(({ label, who }) => label && (who === lane.name || !clients.has(who)));
  lane.breaks = [0, ...changes.map(({ at }) => at), run.ended, Infinity];
}

// --- drawing

function shape(parent, name, attributes, text) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  if (text !== undefined) made.textContent = text;
  parent.append(made);
  return made;
}

function element(parent, name, className, text) {
  const made = document.createElement(name);
  if (className) made.className = className;
  if (text !== undefined) made.textContent = text;
  parent.append(made);
  return made;
}

/// The widths of the drawn steps: whole slices, and at least four pixels.
function drawnStep() {
  const least = 4 * (view.to - view.from) / width, slice = run.time[0][1];
  for (let ten = 1;; ten *= 10)
    for (const digit of [1, 2, 5]) if (digit * ten * slice >= least) return digit * ten * slice;
}

/// Rates a second, smoothed over 24 pixels, but never across a moment in which something changed, or into a silence.
function rates(lane, key, step, from, to) {
  const found = [], reach = Math.max(12 * (view.to - view.from) / width, step / 2);
  const silences = lane.gaps[key].filter(([begin, end]) => end - begin > 2 * reach);
  const breaks = lane.breaks.concat(...silences).sort((a, b) => a - b);
  let next = 0;
  for (let at = from; at < to; at += step) {
    const middle = at + step / 2;
    while (breaks[next] <= middle) ++next;
    let begin = Math.max(middle - reach, breaks[next - 1]), end = Math.min(middle + reach, breaks[next]);
    const isSilent = until(lane[key], end) === until(lane[key], begin); // perhaps beside a burst shorter than a step
    if (end - begin < step || isSilent) [begin, end] = [at, at + step];
    found.push((until(lane[key], end) - until(lane[key], begin)) / (end - begin) * 1e6);
  }
  return found;
}

function waiting(lane, step, from, to) {
  const found = [];
  for (let at = from; at < to; at += step)
    found.push(Math.max(...lane.lag.slice(sliceAt(at), sliceAt(at + step - 1) + 1)));
  return found;
}

/// What the top of a chart stands for. A burst may be far above everything else: then it is cut off, and labelled.
function topOf(levels, key) {
  const sorted = levels.filter(level => level > 0).sort((a, b) => a - b);
  const most = sorted.at(-1) ?? 1, usual = sorted[Math.floor(sorted.length * 0.9)] ?? 1;
  return key === "lag" ? Math.max(most, 20) : most > 2.5 * usual ? 2 * usual : most;
}

/// Lanes of one kind have one scale, so that they can be compared.
const drawn = { seen: "", step: 1, from: 0, tops: {} };
const scaleOf = (lane, key) => lane.kind + (key === "sent" ? "acknowledged" : key);
function measure() {
  const step = drawn.step = drawnStep(), from = drawn.from = Math.floor(view.from / step) * step;
  const to = Math.min(view.to + step, run.end), all = {};
  for (const lane of run.lanes) {
    lane.levels = {};
    for (const key of ["acknowledged", "sent", "consumed", "lag"]) if (lane[key]) {
      lane.levels[key] = key === "lag" ? waiting(lane, step, from, to) : rates(lane, key, step, from, to);
      (all[scaleOf(lane, key)] ??= []).push(...lane.levels[key]);
    }
  }
  for (const scale in all) drawn.tops[scale] = topOf(all[scale], scale.endsWith("lag") ? "lag" : "");
}

const shortly = number => number >= 10 ? count(number) : +number.toFixed(1);
const rateWords = rate => rate >= 1 ? `${shortly(rate)}/s` : `${shortly(rate * 60)}/min`;

function drawLevels(svg, lane, key, height) {
  const top = drawn.tops[scaleOf(lane, key)], base = height - 4, room = height - (height < 30 ? 8 : 20);
  const words = key === "lag" ? count : rateWords, left = i => x(Math.min(drawn.from + i * drawn.step, run.end)).toFixed(1);
  let path = "", last = base, highest = 0;
  lane.levels[key].concat(0).forEach((level, i, levels) => {
    const y = level > 0 ? +(base - Math.min(level / top, 1.15) * room).toFixed(1) : base;
    if (level > (levels[highest] ?? 0)) highest = i;
    if (y !== last) path += last === base ? `M${left(i)} ${base}V${y}` : `H${left(i)}V${y}`;
    last = y;
  });
  shape(svg, "path", { class: key, d: path });
  if (key === "sent" || height < 30) return;
  shape(svg, "text", { class: "scale halo", x: width - 3, y: 10, "text-anchor": "end" }, words(top));
  const most = lane.levels[key][highest], atEnd = left(highest) > width - 130;
  if (most > 1.15 * top)
    shape(svg, "text", { class: "scale halo", x: +left(highest) + (atEnd ? -5 : 9), y: 10, "text-anchor": atEnd ? "end" : "start" },
      `↑ ${words(most)}`);
}

const lifeWords = { absent: "not started", starting: "starting", running: "running", frozen: "frozen", stopped: "stopped", dead: "dead" };

function drawLives(svg, lane, height) {
  lane.lives?.forEach(([at, now], i) => {
    const end = lane.lives[i + 1]?.[0] ?? run.end;
    const left = Math.max(x(at), -2), right = Math.min(x(end), width + 2);
    if (right <= left) return;
    if (now !== "running" && now !== "absent")
      shape(svg, "rect", { class: now, x: left, y: 0, width: Math.max(right - left, 1.5), height });
    if (now !== "frozen")
      shape(svg, "path", { class: now === "running" ? "life" : "gone", d: `M${left} ${height - 4}H${right}` });
    const words = [now === "absent" ? lifeWords[now] : `${lifeWords[now]} for ${seconds(rounded(end - at, 1000) || end - at)}`, lifeWords[now]]
      .find(text => right - left > text.length * 6.3 + 9);
    if (now !== "running" && words)
      shape(svg, "text", { class: `${now}-text halo`, x: Math.max(left, 0) + 6, y: height / 2 + 4 }, words);
  });
}

function drawTrouble(svg, lane) {
  let last = -9;
  for (const moment of moments) {
    const left = x(moment.at), right = Math.min(x(moment.until), width + 2);
    if (moment.kind !== "trouble" || moment.who !== lane.name || right - last < 7 || left > width) continue;
    shape(svg, "path", { class: "trouble", d: `M${left - 2.5} 3l5 5m0 -5l-5 5M${left + 4} 5.5H${Math.max(right, left + 4)}` });
    last = right;
  }
}

function drawLane(svg, lane, height) {
  if (run.end > run.ended && x(run.ended) < width)
    shape(svg, "rect", { class: "healing", x: Math.max(x(run.ended), 0), y: 0, width, height });
  for (const key in lane.levels) drawLevels(svg, lane, key, height);
  drawLives(svg, lane, height);
  for (const [begin, end] of lane.master ?? []) {
    const left = Math.max(x(begin), 0), length = Math.min(x(end), width) - left;
    if (length > 0) shape(svg, "rect", { class: "master", x: left, y: height - 4, width: length, height: 4 });
    if (length > 50) shape(svg, "text", { class: "master-text halo", x: left + 6, y: height - 8 }, "master");
  }
  drawTrouble(svg, lane);
}

function drawFault(svg, faults, height) {
  for (const { begin, end, what } of faults) {
    const left = Math.max(x(begin), -2), right = Math.min(x(end), width + 2);
    if (right <= left) continue;
    shape(svg, "rect", { class: "cut", x: left, y: 3.5, width: Math.max(right - left, 2), height: height - 7, rx: 3 });
    if (right - left > what.length * 6.3 + 8)
      shape(svg, "text", { class: "harm halo", x: Math.max(left, 0) + 6, y: height / 2 + 4 }, what);
  }
}

function drawElections(svg, elections, height) {
  elections.forEach(({ begin, end, what }, i) => {
    shape(svg, "rect", { x: x(begin), y: 4, width: Math.max(x(end) - x(begin), 2), height: height - 8 });
    if (x(elections[i + 1]?.begin ?? Infinity) - x(end) > what.length * 6.3 + 8)
      shape(svg, "text", { class: "halo", x: x(end) + 6, y: height / 2 + 4 }, what);
  });
}

function drawAxis(svg, height) {
  const least = 90 * (view.to - view.from) / width;
  let step = 1;
  while (step < least) step *= /^2/.test(step) ? 2.5 : 2;
  for (let at = Math.ceil(view.from / step) * step; at <= view.to; at += step) {
    shape(svg, "path", { class: "tick", d: `M${x(at)} ${height - 6}V${height}` });
    const anchor = x(at) < 20 ? "start" : x(at) > width - 24 ? "end" : "middle";
    shape(svg, "text", { x: x(at), y: height - 9, "text-anchor": anchor }, seconds(at));
  }
  if (here() === null || x(here()) < 0 || x(here()) > width) return;
  const words = hereWords(), half = words.length * 3.4 + 7, middle = clamp(x(here()), half, width - half);
  shape(svg, "rect", { class: "chip", x: middle - half, y: 2, width: 2 * half, height: 17, rx: 4 });
  shape(svg, "text", { class: "chip-text", x: middle, y: 14.5, "text-anchor": "middle" }, words);
}

/// What gets a rule through all lanes. In a crowd only what happens to nodes and links does: clients have their own lanes.
function marked() {
  const inView = moments.filter(({ at, label }) => label && x(at) > -1 && x(at) <= width);
  return inView.length <= 24 ? inView : inView.filter(({ who }) => !clients.has(who));
}

/// Labels of faults, in as many lines as they need, up to four; a label without room is left out, its rule stays.
function drawFlags(svg) {
  const ends = [];
  const healing = { at: run.ended, label: "healing", kind: "ended" };
  for (const { at, label, kind } of marked().concat(run.end > run.ended && x(run.ended) < width ? healing : [])) {
    const text = label.length > 34 ? label.slice(0, 32) + "…" : label, length = text.length * 6.4 + 10;
    const atEnd = x(at) + length > width, left = atEnd ? x(at) - length : x(at);
    const line = [0, 1, 2, 3].find(i => (ends[i] ?? -9) < left);
    if (line === undefined) continue;
    ends[line] = left + length;
    shape(svg, "text", { class: `${kind} halo`, x: x(at) + (atEnd ? -4 : 4), y: 12 + line * 15,
      "text-anchor": atEnd ? "end" : "start" }, text);
  }
  return Math.max(1, ends.length) * 15 + 3;
}

function drawRules() {
  rules.replaceChildren();
  const rule = (at, className) => {
    if (x(at) >= 0 && x(at) <= width) element(rules, "i", className).style.transform = `translateX(${x(at)}px)`;
  };
  for (const { at, kind } of marked()) rule(at, kind);
  if (run.end > run.ended) rule(run.ended, "ended");
  if (here() !== null) rule(here(), "here");
}

function draw() {
  drawing = 0;
  width = Math.max(rules.clientWidth, 50);
  const seen = `${view.from} ${view.to} ${width}`;
  if (seen !== drawn.seen) measure();
  for (const row of rows) {
    if (seen === drawn.seen && row.draw !== drawAxis) continue;
    row.svg.replaceChildren();
    row.svg.setAttribute("height", row.draw(row.svg, row.height) ?? row.height);
  }
  drawn.seen = seen;
  drawRules();
  say();
}

function redraw() { drawing ||= requestAnimationFrame(draw); }
)js"
                                                 R"js(
// --- words for a moment

const here = () => pointed ?? pinned;
const hereWords = () => seconds(here() === pinned ? pinned : rounded(here(), Math.ceil(drawnStep() / 10)));

function laneWords(lane, at) {
  const life = lane.lives?.findLast(([begin]) => begin <= at);
  const numbers = [];
  if (lane.master?.some(([begin, end]) => begin <= at && at <= end)) numbers.push("master");
  if (lane.sent) numbers.push(`${count(until(lane.sent, at))} sent`);
  if (lane.acknowledged) numbers.push(`${count(until(lane.acknowledged, at))} acknowledged`);
  if (lane.consumed) numbers.push(`${count(until(lane.consumed, at))} consumed`);
  if (lane.lag) numbers.push(here() === null ? `${count(Math.max(...lane.lag))} waiting at most`
    : `${count(lane.lag[sliceAt(at)])} waiting`);
  if (life && life[1] !== "running") numbers.unshift(life[1] === "absent" ? "not started"
    : `${life[1]} since ${seconds(life[0] > 1e6 ? rounded(life[0], 1000) : life[0])}`);
  return numbers.join(", ") || (life ? "running" : "");
}

function say() {
  const at = here();
  for (const row of rows) if (row.lane) {
    row.words.textContent = laneWords(row.lane, at ?? run.end);
    row.words.title = `${row.lane.about}. ${row.words.textContent}`;
  }
  const output = timeline.querySelector("output"), list = timeline.querySelector(".moment ul");
  output.textContent = at === null ? "" : hereWords();
  list.replaceChildren();
  list.parentNode.classList.toggle("told", at !== null);
  if (at === null) return element(list, "li", "", "Point at a moment, or tap it, to read what happened.");
  const told = moments.filter(moment => moment.kind !== "log" || document.getElementById("with-log").checked);
  const near = told.filter(moment => x(moment.at) - x(at) < 8 && x(at) - x(moment.until) < 8)
    .sort((a, b) => (a.kind === "queues") - (b.kind === "queues"));
  const before = told.findLast(moment => moment.at <= at);
  if (!near.length && before) element(list, "li", "", `${seconds(rounded(at - before.at, 1000))} after ${before.words}`);
  for (const moment of near.slice(0, 3)) {
    const item = element(list, "li");
    element(item, "time", "", seconds(moment.at));
    item.append(moment.words);
  }
  if (near.length > 3) element(list, "li", "", `and ${near.length - 3} more`);
}

// --- moving

function show(from, to) {
  const span = clamp(to - from, Math.min(run.end, 20 * run.time[0][1]), run.end);
  view.from = clamp(from, 0, run.end - span);
  view.to = view.from + span;
  redraw();
}

function zoom(factor, around = here() ?? (view.from + view.to) / 2) {
  const middle = clamp(around, view.from, view.to);
  show(middle - (middle - view.from) * factor, middle + (view.to - middle) * factor);
}

function pan(pixels) {
  const by = pixels * (view.to - view.from) / width;
  show(view.from + by, view.to + by);
}

function pin(at) {
  pinned = at === null ? null : clamp(at, 0, run.end);
  pointed = null;
  if (pinned !== null && (pinned < view.from || pinned > view.to)) {
    const half = (view.to - view.from) / 2;
    show(pinned - half, pinned + half);
  }
  redraw();
}

function step(direction) {
  const from = here() ?? (direction > 0 ? -1 : run.end + 1);
  const told = moments.filter(moment => moment.label || moment.kind === "trouble");
  const next = direction > 0 ? told.find(moment => moment.at > from) : told.findLast(moment => moment.at < from);
  if (next) pin(next.at);
}

const keys = {
  ArrowLeft: event => pin((here() ?? view.to) - drawnStep() * (event.shiftKey ? 10 : 1)),
  ArrowRight: event => pin((here() ?? view.from) + drawnStep() * (event.shiftKey ? 10 : 1)),
  "+": () => zoom(1 / 1.6), "=": () => zoom(1 / 1.6), "-": () => zoom(1.6), 0: () => show(0, run.end),
  Home: () => pin(0), End: () => pin(run.end), n: () => step(1), p: () => step(-1), Escape: () => pin(null),
};

const timeAt = event => view.from + (event.clientX - rules.getBoundingClientRect().left) / width * (view.to - view.from);
const fingers = new Map();
let moved = 0;

function pointerMoved(event) {
  const finger = fingers.get(event.pointerId);
  if (!finger) {
    if (event.pointerType === "mouse") { pointed = clamp(timeAt(event), 0, run.end); redraw(); }
    return;
  }
  const others = [...fingers.values()].filter(other => other !== finger), by = event.clientX - finger.x;
  moved += Math.abs(by);
  if (others.length) {
    const before = Math.abs(finger.x - others[0].x), after = Math.abs(event.clientX - others[0].x);
    zoom(clamp(Math.max(before, 20) / Math.max(after, 20), 0.5, 2), timeAt({ clientX: (event.clientX + others[0].x) / 2 }));
  } else if (moved > 4) pan(-by);
  finger.x = event.clientX;
}

function listen() {
  timeline.addEventListener("keydown", event => {
    if (event.ctrlKey || event.metaKey || event.altKey || !keys[event.key]) return;
    event.preventDefault();
    keys[event.key](event);
  });
  board.addEventListener("pointerdown", event => {
    if (event.button) return;
    if (!fingers.size) moved = 0;
    fingers.set(event.pointerId, { x: event.clientX });
    board.setPointerCapture(event.pointerId);
  });
  board.addEventListener("pointermove", pointerMoved);
  board.addEventListener("pointerup", event => {
    if (fingers.delete(event.pointerId) && moved <= 4)
      pin(timeAt(event) < view.from ? null : rounded(timeAt(event), Math.ceil(drawnStep() / 10)));
  });
  board.addEventListener("pointercancel", event => fingers.delete(event.pointerId));
  board.addEventListener("pointerleave", () => { pointed = null; redraw(); });
  board.addEventListener("dblclick", event => zoom(1 / 3, timeAt(event)));
  board.addEventListener("wheel", event => {
    const aside = event.shiftKey ? event.deltaY : event.deltaX;
    if (event.ctrlKey || event.metaKey) zoom(Math.exp(clamp(event.deltaY, -60, 60) / 150), timeAt(event));
    else if (Math.abs(aside) > Math.abs(event.shiftKey ? 0 : event.deltaY)) pan(aside);
    else return;
    event.preventDefault();
  }, { passive: false });
  for (const button of timeline.querySelectorAll(".tools button"))
    button.addEventListener("click", () => keys[button.value]({}));
  for (const box of document.querySelectorAll(".account input"))
    box.addEventListener("change", () => { box.closest(".account").classList.toggle(box.id, box.checked); say(); });
  document.getElementById("copy")?.addEventListener("click", copy);
  addEventListener("hashchange", follow);
  new ResizeObserver(redraw).observe(board);
}

async function copy(event) {
  const command = document.getElementById("command"), button = event.target;
  try {
    await navigator.clipboard.writeText(command.textContent);
    button.textContent = "Copied";
  } catch {
    getSelection().selectAllChildren(command);
    button.textContent = "Selected";
  }
  setTimeout(() => { button.textContent = "Copy"; }, 1500);
}

/// `#at=1.203&lane=broker-a` leads to a moment of a lane.
function follow() {
  const asked = new URLSearchParams(location.hash.slice(1));
  if (!asked.has("at")) return;
  pin(asked.get("at") * 1e6);
  for (const row of rows) {
    const called = row.lane?.name === asked.get("lane");
    row.line.classList.toggle("called", called);
    if (called) row.line.scrollIntoView({ block: "center" });
  }
  if (!rows.some(row => row.line.matches(".called"))) timeline.scrollIntoView();
}

// --- the rows of the board

function addRow(kind, name, drawRow, lane) {
  const small = kind === "member" && manyMembers ? " small" : "";
  const line = element(board, "div", `row ${kind}${small}`), label = element(line, "div", "name");
  element(label, "b", "", name);
  const words = element(label, "span");
  const svg = shape(line, "svg", { "aria-hidden": true });
  rows.push({ line, words, svg, lane, draw: drawRow, height: heights[kind] });
  return words;
}

addRow("axis", "", drawAxis);
addRow("flags", "", drawFlags);
for (const name of new Set(run.faults.map(({ of, what }) => `${of}\n${what}`))) {
  const faults = run.faults.filter(({ of, what }) => `${of}\n${what}` === name);
  addRow("fault", faults[0].of, (svg, height) => drawFault(svg, faults, height));
}
for (const name of new Set(run.elections.map(({ of }) => of)))
  addRow("election", `elections of ${name}`, (svg, height) => drawElections(svg, run.elections.filter(({ of }) => of === name), height));
for (const lane of run.lanes)
  addRow(lane.kind, lane.kind === "group" ? `group ${lane.name}` : lane.name,
    (svg, height) => drawLane(svg, lane, height), lane);
if (run.end > run.ended * 2 && run.ended > 0) view.to = run.ended * 1.2;
listen();
draw();
follow();
)js";

} // namespace cafmq::scenario
