// SPDX-License-Identifier: Apache-2.0
// Shows where a request's time went, as one stacked bar.
import { latency, sum } from "../ui/format.js";
import { html } from "../ui/preact.js";

const PARTS = [
  { name: "browser", label: "browser and its link", color: "outside" },
  { name: "network", label: "network", color: "network" },
  { name: "queue", label: "queue", color: "queue" },
  { name: "preparation", label: "preparation", color: "preparation" },
  { name: "model", label: "model", color: "run" },
  { name: "stream", label: "rest of the answer", color: "streamed" },
];

export function Timing({ timing, elapsedMicros }) {
  if (!("network" in timing)) return null;
  const explained = sum(PARTS, ({ name }) => timing[name] ?? 0);
  const micros = { ...timing, browser: Math.max(0, elapsedMicros - explained) };
  const parts = PARTS.filter(({ name }) => name in micros);
  return html`
    <div class="bar" aria-hidden="true">
      ${parts.map(
        ({ name, label, color }) => html`
          <span class=${color} title=${label} style=${{ flexGrow: String(micros[name]) }} />
        `,
      )}
    </div>
    <p class="legend">
      ${parts.map(
        ({ name, label, color }) => html`
          <span>
            <i class=${color} />
            ${label} ${latency(micros[name])}
          </span>
        `,
      )}
    </p>
  `;
}
