// The dialog before a change: it shows the plan, and applies only the plan that it has shown.

import {applyChange, planChange} from './ask.js';
import {draw, h} from './draw.js';
import {action} from './parts.js';
import {planView} from './plan.js';

const closeButton = (close, disabled) =>
  h('button', {type: 'button', class: 'close', 'aria-label': 'Close', onclick: close, disabled}, '×');

/// Draws a dialog that covers the page; `describe(close, redraw)` returns its content. While `isBusy()`, it offers
/// no way to close it. Leaving the page closes it.
export function openDialog(title, describe, isBusy = () => false) {
  const dialog = document.createElement('dialog');
  const close = () => dialog.close();
  const redraw = () =>
    draw(
      dialog,
      h('header', null, h('h2', {id: 'dialog-title'}, title), closeButton(close, isBusy())),
      describe(close, redraw),
    );
  dialog.setAttribute('aria-labelledby', 'dialog-title');
  const opener = document.activeElement;
  dialog.oncancel = (event) => {
    if (isBusy()) event.preventDefault();
  };
  dialog.onclose = () => {
    window.removeEventListener('popstate', close);
    dialog.remove();
    opener?.focus({preventScroll: true});
  };
  window.addEventListener('popstate', close);
  document.body.append(dialog);
  redraw();
  dialog.showModal();
  (dialog.querySelector('[data-first]') ?? dialog.querySelector('input, select, textarea'))?.focus();
  return dialog;
}

/// Says at the lower edge what was done. A problem stays until it is closed.
export function tell(text, {link, isProblem} = {}) {
  const note = document.createElement('div');
  const close = () => note.remove();
  if (isProblem) note.className = 'failed';
  draw(
    note,
    h('pre', {role: isProblem ? 'alert' : null}, text.trim() || 'Done.'),
    link && h('a', {href: link, onclick: close}, 'Show it'),
    closeButton(close),
  );
  document.getElementById('told').append(note);
  if (!isProblem) setTimeout(close, Math.max(link ? 30_000 : 8000, text.length * 60));
}

const typingPause = 250;

/// `question`: what is asked before a change.
/// - title, about: for people; `danger`: it destroys something
/// - verb: what the button says
/// - fields: {name, label, is, value, options, help, isNeeded, isRare, when(values)}; `is`: text, secret, number,
///   choice, check, long, time; rare ones are shown on request
/// - change: its name in the node. The node gets `given`, and the fields that apply, with times in milliseconds
/// - request(fields): converts these fields first, if the node needs others
/// - then(fields): after it is done
export function askFirst(question) {
  const values = Object.fromEntries((question.fields ?? []).map(({name, value}) => [name, value ?? '']));
  const state = {question, values, problem: '', isBusy: false, showsAll: false, shown: null, askedFor: ''};
  const describe = (close, redraw) => {
    Object.assign(state, {close, redraw});
    planSoon(state);
    return formOf(state);
  };
  state.dialog = openDialog(question.title, describe, () => state.isApplying);
}

const fieldsIn = ({question, values}) => (question.fields ?? []).filter(({when}) => !when || when(values));

function requestOf(state) {
  const fields = {...state.question.given};
  for (const {name, is = 'text'} of fieldsIn(state)) {
    const value = state.values[name];
    if (is === 'time' && value) fields[name] = new Date(value).getTime();
    else fields[name] = is === 'text' ? String(value).trim() : value;
  }
  return state.question.request?.(fields) ?? fields;
}

function formOf(state) {
  const {question, values, redraw, shown} = state;
  const fields = fieldsIn(state);
  const rare = fields.find(({isRare}) => isRare);
  const showAll = () => {
    state.showsAll = true;
    redraw();
    document.getElementById(`field-${rare.name}`).focus();
  };
  const onsubmit = (event) => {
    event.preventDefault();
    if (!state.isBusy) submit(state);
  };
  const isDangerous = question.danger || shown?.plan?.needsConfirmation;
  const problem = state.problem || shown?.problem;
  const cancel = {type: 'button', onclick: state.close, disabled: state.isApplying, 'data-first': question.danger};
  // It is not disabled while it is busy, because it would lose the focus.
  const confirm = {
    type: 'submit',
    class: isDangerous ? 'danger' : 'main',
    'aria-disabled': state.isBusy ? 'true' : null,
    'data-first': !question.danger && !question.fields?.length,
  };
  return h(
    'form',
    {method: 'dialog', onsubmit},
    question.about && h('p', null, question.about),
    fields.filter(({isRare}) => state.showsAll || !isRare).map((field) => fieldOf(field, values, redraw)),
    rare && !state.showsAll && h('p', {key: 'more'}, action('More options', showAll)),
    h('div', {key: 'plan', class: 'plan', 'aria-live': 'polite'}, planPlace(state)),
    problem && h('pre', {key: 'problem', class: 'problem', role: 'alert'}, problem),
    h(
      'footer',
      {key: 'footer'},
      h('button', cancel, 'Cancel'),
      h('button', confirm, state.isBusy ? 'One moment…' : question.verb),
    ),
  );
}

const isFilledIn = (state) => fieldsIn(state).every(({name, isNeeded}) => !isNeeded || state.values[name] !== '');

function planPlace(state) {
  if (state.shown) return state.shown.plan && planView(state.shown.plan);
  return isFilledIn(state) && h('p', {class: 'soft'}, 'Checking what would change…');
}

/// A plan is only ever shown beside the values that it was made for.
function planSoon(state) {
  const wanted = JSON.stringify(requestOf(state));
  if (wanted === state.askedFor) return;
  const delay = state.askedFor ? typingPause : 0;
  Object.assign(state, {askedFor: wanted, shown: null, problem: '', planning: null});
  clearTimeout(state.timer);
  if (isFilledIn(state)) state.timer = setTimeout(() => planNow(state), delay);
}

/// Resolves when `state.shown` has the plan or its problem, or when the values have changed.
function planNow(state) {
  clearTimeout(state.timer);
  const planning = planChange(state.question.change, requestOf(state))
    .catch((problem) => ({problem: problem.message}))
    .then((shown) => {
      if (planning !== state.planning) return;
      Object.assign(state, {shown, planning: null});
      state.redraw();
    });
  state.planning = planning;
  return planning;
}

async function submit(state) {
  Object.assign(state, {isBusy: true, problem: ''});
  state.redraw();
  try {
    if (await isApproved(state)) await apply(state);
  } catch (problem) {
    state.problem = problem.message;
  }
  Object.assign(state, {isBusy: false, isApplying: false});
  if (state.dialog.open) state.redraw();
  else if (state.problem) tell(`${state.question.title}\n${state.problem}`, {isProblem: true});
}

/// A click that comes before the plan approves only a plan without losses and warnings.
async function isApproved(state) {
  if (state.shown?.plan) return true;
  const wanted = state.askedFor;
  await (state.planning ?? planNow(state));
  const plan = wanted === state.askedFor && state.dialog.open && state.shown?.plan;
  return Boolean(plan) && !plan.needsConfirmation && plan.warnings.length === 0;
}

async function apply(state) {
  const [fields, wanted] = [requestOf(state), state.askedFor];
  state.isApplying = true;
  state.redraw();
  const answer = await applyChange(state.question.change, fields, state.shown.approval).catch((problem) => {
    if (problem.status !== 0) throw problem;
    throw new Error(`It is unknown whether the change was applied: ${problem.message}.`);
  });
  const {result} = answer;
  if (!result) {
    if (wanted === state.askedFor) state.shown = answer;
    throw new Error('Nothing was changed, because the state has changed since the plan was shown. Check the new plan.');
  }
  const report = [answer.text.trim(), ...result.problems, ...result.notes].filter(Boolean).join('\n');
  window.dispatchEvent(new Event('changed'));
  if (result.state !== 'done' && !result.completesByItself) {
    state.shown = null;
    planNow(state); // of what is left
    throw new Error(report);
  }
  tell(report, {link: answer.link});
  if (!state.dialog.open) return;
  state.close();
  state.question.then?.(fields);
}

function fieldOf({name, label, is = 'text', options, help, placeholder, list, isNeeded}, values, redraw) {
  const take = (event) => {
    values[name] = is === 'check' ? event.target.checked : event.target.value;
    redraw();
  };
  const id = `field-${name}`;
  const given = {
    id,
    name,
    required: isNeeded,
    placeholder,
    oninput: take,
    onchange: take,
    list,
    'aria-describedby': help ? `${id}-help` : null,
  };
  const boxes = {
    text: () => h('input', {...given, type: 'text', value: values[name], autocomplete: 'off', spellcheck: 'false'}),
    secret: () => h('input', {...given, type: 'password', value: values[name], autocomplete: 'new-password'}),
    number: () => h('input', {...given, type: 'number', min: '0', value: values[name]}),
    time: () => h('input', {...given, type: 'datetime-local', step: '1', value: values[name]}),
    check: () => h('input', {...given, type: 'checkbox', checked: values[name] === true}),
    long: () => h('textarea', {...given, rows: '5', value: values[name], spellcheck: 'false'}),
    choice: () =>
      h(
        'select',
        {...given, value: values[name]},
        options.map(([value, text]) => h('option', {value, key: value}, text)),
      ),
  };
  return h(
    'div',
    {class: is === 'check' ? 'field check' : 'field', key: name},
    h('label', {for: id}, label),
    boxes[is](),
    help && h('p', {class: 'soft', id: `${id}-help`}, help),
  );
}

/// What this user may do; nothing until the node has said it. `administer`: change settings, brokers and users.
export const may = {change: false, administer: false};

/// A button for a change. A read-only user gets none.
export const change = (text, question, kind = '') =>
  may.change && action(text, () => askFirst(typeof question === 'function' ? question() : question), kind);
