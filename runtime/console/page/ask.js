// Questions to the node, and changes.

/// Why there is no answer: a sentence for people.
class Problem extends Error {
  /// `status`: of HTTP; 0: the node cannot be reached.
  constructor(sentence, status = 0) {
    super(sentence);
    this.status = status;
  }
}

const longestWait = 20_000;

async function answerOf(address, options, limit) {
  let response;
  try {
    response = await fetch(address, {...options, signal: AbortSignal.timeout(limit)});
  } catch {
    throw new Problem('the node does not respond');
  }
  const answer = await response.json().catch(() => null);
  if (response.ok && answer) return answer;
  throw new Problem(answer?.problem ?? `the node responded with status ${response.status}`, response.status);
}

/// The answer to GET /api/`name`. Fields that are empty are left out.
export function ask(name, fields = {}) {
  const wanted = new URLSearchParams();
  for (const [field, value] of Object.entries(fields))
    if (value !== undefined && value !== null && value !== '') wanted.set(field, value);
  const query = wanted.toString();
  return answerOf(`/api/${name}${query && `?${query}`}`, {}, longestWait);
}

const keptFor = 30_000;
let kept = {};

/// As `ask`, for what costs the brokers much: the same request is repeated only after a while.
export function askRarely(name, fields) {
  const of = JSON.stringify([name, fields]);
  if (kept.of === of && Date.now() < kept.until) return kept.answer;
  const own = {of, until: Date.now() + keptFor, answer: ask(name, fields)};
  own.answer.catch(({status}) => status !== 400 && (own.until = 0));
  kept = own;
  return own.answer;
}

/// The next `askRarely` gets a new answer.
export const forgetAnswer = () => (kept = {});

function post(name, body) {
  forgetAnswer();
  return answerOf(
    `/api/${name}`,
    {method: 'POST', headers: {'Content-Type': 'application/json', 'X-CafMQ': '1'}, body: JSON.stringify(body)},
    4 * longestWait,
  );
}

/// {plan, approval}: what a change would do.
export const planChange = (change, fields) => post('plan', {change, fields});

/// {plan, approval, result, text, link}. Without `result` the plan was outdated, and nothing was changed.
export const applyChange = (change, fields, approval) => post('apply', {change, fields, approval});
