// SPDX-License-Identifier: Apache-2.0
// The links to the views. Those that the mesh has no use for are in a menu, and on a phone all but the main ones are.
import { html, useEffect, useRef } from "./preact.js";
import { link } from "./route.js";

/** Each of `views` is `{name, title, place}`. Its place is "main", "used" or "unused". */
export function Navigation({ views, current }) {
  const menu = useRef();
  useEffect(() => {
    function close({ target }) {
      if (!menu.current.firstElementChild.contains(target)) menu.current.open = false;
    }
    addEventListener("click", close);
    return () => removeEventListener("click", close);
  }, []);
  function closeOnEscape({ key }) {
    if (key !== "Escape") return;
    menu.current.open = false;
    menu.current.firstElementChild.focus();
  }
  // An open menu would cover what gets the focus next.
  function closeOnExit({ relatedTarget }) {
    if (relatedTarget && !menu.current.contains(relatedTarget)) menu.current.open = false;
  }
  const linksExcept = (absent) =>
    views
      .filter(({ place }) => place !== absent)
      .map(
        ({ name, title, place }) => html`
          <a key=${name} class=${place} href=${link(name)} aria-current=${name === current && "page"}>${title}</a>
        `,
      );
  return html`
    <nav aria-label="Views">
      ${linksExcept("unused")}
      <details ref=${menu} onKeyDown=${closeOnEscape} onfocusout=${closeOnExit}>
        <summary>More</summary>
        <div class="menu">${linksExcept("main")}</div>
      </details>
    </nav>
  `;
}
