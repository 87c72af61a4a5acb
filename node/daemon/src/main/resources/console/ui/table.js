// SPDX-License-Identifier: Apache-2.0
// A sortable table that shows long lists a page at a time.
import { compareText } from "./format.js";
import { html, useState } from "./preact.js";

const PAGE_ROWS = 25;

const compare = (a, b) => (typeof a === "string" ? compareText(a, b) : a - b);

/**
 * A column is `{title, cell, sortBy}`; `sortBy` is optional. Each row has an `id`.
 * The column whose title is `descendingBy` gives the initial order. The text `empty` replaces a table without rows.
 */
export function Table({ label, columns, rows, descendingBy, empty, pageRows = PAGE_ROWS }) {
  const [order, setOrder] = useState({ title: descendingBy, sign: -1 });
  const [limit, setLimit] = useState(pageRows);
  if (empty && rows.length === 0)
    return html`
      <p class="muted">${empty}</p>
    `;
  const valueOf = columns.find(({ title }) => title === order.title)?.sortBy;
  const sorted = valueOf ? rows.toSorted((a, b) => order.sign * compare(valueOf(a), valueOf(b))) : rows;

  function header({ title, sortBy }) {
    if (!sortBy)
      return html`
        <th>${title}</th>
      `;
    const active = title === order.title;
    const direction = order.sign < 0 ? "descending" : "ascending";
    const sort = () => setOrder({ title, sign: active ? -order.sign : -1 });
    return html`
      <th aria-sort=${active ? direction : null}><button onClick=${sort}>${title}</button></th>
    `;
  }

  const line = (row) => html`
    <tr key=${row.id}>
      ${columns.map(
        ({ title, cell }) => html`
          <td data-title=${title}>${cell(row)}</td>
        `,
      )}
    </tr>
  `;
  return html`
    <div class="scroll">
      <table aria-label=${label}>
        <thead>
          <tr>${columns.map(header)}</tr>
        </thead>
        <tbody>${sorted.slice(0, limit).map(line)}</tbody>
      </table>
      ${
        rows.length > limit &&
        html`
          <button onClick=${() => setLimit(limit * 4)}>Show more of ${rows.length}</button>
        `
      }
    </div>
  `;
}
