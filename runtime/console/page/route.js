// Where somebody is: #/group?group=billing. Addresses can be kept and shared.

/// The address of a page. Fields that are empty are left out.
export function link(page, fields = {}) {
  const query = new URLSearchParams(
    Object.entries(fields).filter(([, value]) => value !== undefined && value !== null && value !== ''),
  ).toString();
  return `#/${page}${query && `?${query}`}`;
}

/// {page, fields}
export function here() {
  const [page, query = ''] = location.hash.replace(/^#\/?/, '').split(/\?(.*)/s);
  return {page, fields: Object.fromEntries(new URLSearchParams(query))};
}

/// This page with other fields.
export function linkHere(changed) {
  const {page, fields} = here();
  return link(page, {...fields, ...changed});
}

/// Changes fields of this page without a step in the browser's history: for what is being typed.
export function refine(changed) {
  history.replaceState(null, '', linkHere(changed));
  window.dispatchEvent(new Event('hashchange'));
}
