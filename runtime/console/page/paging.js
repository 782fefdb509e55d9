// What the lists of messages share: what they lack, and the way to the next page.

import {h} from './draw.js';
import {empty} from './parts.js';
import {here, linkHere} from './route.js';
import {at, counted} from './text.js';

/// Says which brokers, tiers or messages could not be read.
export const gapNotices = ({gaps, isIncomplete}) =>
  gaps.map((gap) =>
    h(
      'p',
      {class: isIncomplete ? 'notice bad' : 'notice', key: gap},
      `${gap[0].toUpperCase()}${gap.slice(1)}${isIncomplete ? '; this list is incomplete' : ''}.`,
    ),
  );

/// In place of an empty page. `none` is shown only if the whole list is known to be empty.
export function nothingListed({next, isIncomplete}, none) {
  if (next) return empty('No match so far.');
  if (isIncomplete) return empty('No match in what could be read.');
  return here().fields.after ? empty('There are no more matches.') : none;
}

function extent({messages, examined, next, reached, isCut, isNewestFirst, isIncomplete}) {
  const searched = examined > messages.length && `Searched ${counted(examined, 'message')}. `;
  if (!next) return [searched, isIncomplete ? 'End of what could be read.' : 'End of the list.'];
  if (!isCut) return [searched, 'There are more.'];
  const isTime = reached > 0 && reached <= Number.MAX_SAFE_INTEGER;
  const place = isTime && [isNewestFirst ? ', back at ' : ', at ', at(reached)];
  return [searched, 'The search stopped at its limit', place, '.'];
}

/// A page is read from its top, and these links are at its bottom.
const toPage = (after, text) => h('a', {href: linkHere({after}), onclick: () => window.scrollTo(0, 0)}, text);

/// Says whether the list ends here. The field `after` of the address is the position of the page. `before`: a
/// link in place of the one to the first page.
export const pageLinks = (page, before) =>
  h(
    'nav',
    {class: 'pager', 'aria-label': 'More messages'},
    here().fields.after ? toPage('', '← First page') : before,
    h('span', null, extent(page)),
    page.next && toPage(page.next, page.isNewestFirst ? 'Older →' : 'Next →'),
  );

/// A search that the node refuses is shown below its form, where it can be corrected.
export const orProblem = (answer) =>
  answer.catch((problem) => {
    if (![400, 403, 404, 409].includes(problem.status)) throw problem;
    return {messages: [], gaps: [], problem: problem.message};
  });

export const problemNotice = ({problem}) => problem && h('p', {class: 'notice bad', role: 'alert'}, problem);
