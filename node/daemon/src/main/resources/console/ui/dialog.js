// SPDX-License-Identifier: Apache-2.0
// Modal dialogs.
import { html, useLayoutEffect, useRef, useState } from "./preact.js";

export function Dialog({ title, closeText = "Cancel", onClose, children }) {
  const dialog = useRef();
  useLayoutEffect(() => {
    const opener = /** @type {HTMLElement} */ (document.activeElement);
    dialog.current.showModal();
    // The browser gives the focus back only if it closes the dialog itself.
    return () => setTimeout(() => opener.focus());
  }, []);
  return html`
    <dialog class="card" ref=${dialog} aria-label=${title} onClose=${onClose}>
      <div class="row spread title">
        <h2>${title}</h2>
        <button onClick=${() => dialog.current.close()}>${closeText}</button>
      </div>
      ${children}
    </dialog>
  `;
}

/** A button that shows a dialog. The function `show` renders it, and gets the function that closes it. */
export function DialogButton({ text, primary = false, show }) {
  const [open, setOpen] = useState(false);
  return html`
    <button class=${primary ? "primary" : ""} onClick=${() => setOpen(true)}>${text}</button>
    ${open && show(() => setOpen(false))}
  `;
}

/** A button that asks before it calls `onConfirm`. The function `question` returns nothing if there is no need. */
export function ConfirmButton({ text, question, detail, onConfirm }) {
  const [open, setOpen] = useState(false);
  function confirm() {
    setOpen(false);
    onConfirm();
  }
  return html`
    <button onClick=${() => (question() ? setOpen(true) : onConfirm())}>${text}</button>
    ${
      open &&
      html`
        <${Dialog} title=${question()} onClose=${() => setOpen(false)}>
          <p>${detail}</p>
          <button class="danger" onClick=${confirm}>${text}</button>
        <//>
      `
    }
  `;
}
