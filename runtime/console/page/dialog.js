// Questions before something is changed. Each shows the command that does the same in a terminal.

import {run} from './ask.js';
import {draw, h} from './draw.js';
import {action} from './parts.js';

/// Draws a dialog that covers the page; `describe(close, redraw)` returns its content.
export function openDialog(title, describe) {
  const dialog = document.createElement('dialog');
  const close = () => dialog.close();
  const redraw = () =>
    draw(
      dialog,
      h(
        'header',
        null,
        h('h2', {id: 'dialog-title'}, title),
        h('button', {type: 'button', class: 'close', 'aria-label': 'Close', onclick: close}, '×'),
      ),
      describe(close, redraw),
    );
  dialog.setAttribute('aria-labelledby', 'dialog-title');
  const opener = document.activeElement;
  dialog.onclose = () => {
    dialog.remove();
    opener?.focus({preventScroll: true});
  };
  document.body.append(dialog);
  redraw();
  dialog.showModal();
  (dialog.querySelector('[data-first]') ?? dialog.querySelector('input, select, textarea'))?.focus();
}

/// Says at the lower edge what was done.
export function tell(text) {
  const place = document.getElementById('told');
  const note = document.createElement('div');
  const close = () => note.remove();
  draw(
    note,
    h('pre', null, text.trim() || 'Done.'),
    h('button', {type: 'button', class: 'close', 'aria-label': 'Close', onclick: close}, '×'),
  );
  place.append(note);
  setTimeout(close, Math.max(8000, text.length * 60));
}

/// As a shell wants it; what is still to be filled in is left open.
function quoted(word) {
  if (word === '') return '…';
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

const lineOf = (words) => ['cafmq', ...words.map((word) => quoted(String(word)))];

/// `question`: what is asked before a change.
/// - title, about: for people; `danger`: it destroys something
/// - verb: what the button says
/// - fields: {name, label, is, value, options, help, isRare, when(values)}; `is`: text, number, choice, check,
///   long, time; rare ones are shown on request
/// - command(values): the words of the command; input(values): its standard input
/// - isShownFirst: the command knows --dry-run, and the dialog shows what it says
/// - carryOut(values): instead of a command; returns what to tell
export function askFirst(question) {
  const values = Object.fromEntries((question.fields ?? []).map(({name, value}) => [name, value ?? '']));
  const state = {problem: '', isBusy: false, shown: '', shownFor: '', showsAll: false};
  openDialog(question.title, (close, redraw) => {
    const words = question.command?.(values);
    if (question.isShownFirst) showFirst(words, state, redraw);
    const fields = (question.fields ?? []).filter(({when}) => !when || when(values));
    const rare = fields.find(({isRare}) => isRare);
    const showAll = () => {
      state.showsAll = true;
      redraw();
      document.getElementById(`field-${rare.name}`).focus();
    };
    return h(
      'form',
      {
        method: 'dialog',
        onsubmit: (event) => {
          event.preventDefault();
          carryOut(question, values, state, close, redraw);
        },
      },
      question.about && h('p', null, question.about),
      fields.filter(({isRare}) => state.showsAll || !isRare).map((field) => fieldOf(field, values, redraw)),
      rare && !state.showsAll && h('p', {key: 'more'}, action('More options', showAll)),
      state.shown && h('pre', {class: 'shown', 'aria-live': 'polite'}, state.shown),
      words &&
        h(
          'p',
          {class: 'command'},
          h('span', {class: 'soft'}, 'Equivalent command:'),
          h(
            'code',
            null,
            lineOf(words).map((word) => [h('span', null, word), ' ']),
          ),
        ),
      state.problem && h('pre', {class: 'problem', role: 'alert'}, state.problem),
      h(
        'footer',
        null,
        h('button', {type: 'button', onclick: close, 'data-first': question.danger ? '' : null}, 'Cancel'),
        h(
          'button',
          {
            type: 'submit',
            class: question.danger ? 'danger' : 'main',
            disabled: state.isBusy,
            'data-first': question.danger || question.fields?.length ? null : '',
          },
          state.isBusy ? 'One moment…' : question.verb,
        ),
      ),
    );
  });
}

async function carryOut(question, values, state, close, redraw) {
  Object.assign(state, {isBusy: true, problem: ''});
  redraw();
  try {
    tell(question.carryOut ? await question.carryOut(values) : await outputOf(question, values));
    close();
    question.then?.(values);
    window.dispatchEvent(new Event('changed'));
  } catch (problem) {
    Object.assign(state, {isBusy: false, problem: problem.message});
    redraw();
  }
}

async function outputOf(question, values) {
  const end = await run(question.command(values).map(String), question.input?.(values));
  if (end.code === 0) return end.output + end.errors;
  throw new Error((end.errors + end.output).trim() || `the command exited with code ${end.code}`);
}

/// What the command would do, asked again when its words have changed.
function showFirst(words, state, redraw) {
  const line = lineOf(words).join(' ');
  if (line === state.shownFor) return;
  state.shownFor = line;
  clearTimeout(state.waits);
  state.waits = setTimeout(async () => {
    const end = await run([...words.map(String), '--dry-run']).catch((problem) => ({errors: problem.message}));
    if (line !== state.shownFor) return;
    state.shown = (end.output || end.errors || '').replace('nothing was changed', '').trim();
    redraw();
  }, 200);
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

/// For a viewer the buttons are there, but they say why nothing happens.
export const may = {change: true};
export const change = (text, question, kind = '') => {
  const button = action(text, () => askFirst(typeof question === 'function' ? question() : question), kind);
  if (!may.change) Object.assign(button.given, {disabled: true, title: 'A viewer has read-only access.'});
  return button;
};
