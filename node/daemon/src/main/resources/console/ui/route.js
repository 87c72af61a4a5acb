// SPDX-License-Identifier: Apache-2.0
// Keeps the view and its parameters in the URL's fragment, such as #/why?model=digits.
import { useLayoutEffect, useState } from "./preact.js";

/** Appends the parameters that have a value to a path. */
export function withQuery(path, parameters = {}) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)).toString();
  return query ? `${path}?${query}` : path;
}

export const link = (view, parameters) => withQuery(`#/${view}`, parameters);

export const navigate = (view, parameters) => location.assign(link(view, parameters));

export function useRoute() {
  const [hash, setHash] = useState(location.hash);
  useLayoutEffect(() => {
    const update = () => setHash(location.hash);
    addEventListener("hashchange", update);
    return () => removeEventListener("hashchange", update);
  }, []);
  const [view, query] = hash.slice(2).split("?");
  useLayoutEffect(() => {
    scrollTo(0, 0);
  }, [view]);
  return { view, parameters: Object.fromEntries(new URLSearchParams(query)) };
}
