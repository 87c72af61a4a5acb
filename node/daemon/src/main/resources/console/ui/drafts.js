// SPDX-License-Identifier: Apache-2.0
// Keeps what the user has typed and not yet sent, through reloads and changes of the view, until the tab closes.
import { STORAGE_SCOPE } from "../keys/store.js";
import { useState } from "./preact.js";

const PREFIX = `rhizome.draft:${STORAGE_SCOPE}:`;

export const readDraft = (name) => sessionStorage.getItem(PREFIX + name);

/** Returns a field's text and the function that sets it. Setting `initial` deletes the draft. */
export function useDraft(name, initial = "") {
  const [text, setText] = useState(() => readDraft(name) ?? initial);
  function set(changed) {
    setText(changed);
    try {
      if (changed === initial) sessionStorage.removeItem(PREFIX + name);
      else sessionStorage.setItem(PREFIX + name, changed);
    } catch {
      // The storage is full. The text stays in its field.
    }
  }
  return [text, set];
}

export function forgetDrafts() {
  Object.keys(sessionStorage)
    .filter((key) => key.startsWith(PREFIX))
    .forEach((key) => sessionStorage.removeItem(key));
}
