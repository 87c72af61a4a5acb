// SPDX-License-Identifier: Apache-2.0
// The computers that use the mesh through `rhizome connect`, and have no node.
import { compareText, shortTime } from "../ui/format.js";
import { html } from "../ui/preact.js";

/** Each node knows when a computer last called it. The latest call counts. */
export function pairedComputers({ nodes }) {
  const known = nodes.flatMap((node) => node.report?.status?.paired_computers ?? []);
  known.sort((a, b) => a.last_seen_millis - b.last_seen_millis);
  const latest = new Map(known.map((computer) => [computer.key_id, computer]));
  return [...latest.values()].sort((a, b) => compareText(a.name, b.name));
}

export function PairedCard({ computer: { name, key_id, last_seen_millis } }) {
  const seen = last_seen_millis > 0 ? `last seen ${shortTime(last_seen_millis)}` : "not seen yet";
  return html`
    <section class="card" aria-label=${name}>
      <div class="row">
        <h2>${name}</h2>
        <span class="badge">only uses the models</span>
        <small class="muted">${seen} · key ${key_id}</small>
      </div>
    </section>
  `;
}
