// SPDX-License-Identifier: Apache-2.0
// Shows the change of one resource line by line.
import { html, useMemo } from "../ui/preact.js";

export const resourceName = ({ kind, name }) => `${kind}/${name}`;

function showPart({ added, removed, value }) {
  const tag = added ? "ins" : removed ? "del" : "span";
  return value
    .trimEnd()
    .split("\n")
    .map(
      (line) => html`
        <${tag}>${line}<//>
      `,
    );
}

export function Difference({ change, children }) {
  const { yaml, previous_yaml } = change;
  const parts = useMemo(() => globalThis.Diff.diffLines(previous_yaml ?? "", yaml ?? ""), [previous_yaml, yaml]);
  return html`
    <div class="row spread">
      <strong>${resourceName(change)}${!yaml && " (deleted)"}</strong>
      ${children}
    </div>
    <pre class="difference">${parts.map(showPart)}</pre>
  `;
}
