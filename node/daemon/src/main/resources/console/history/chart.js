// SPDX-License-Identifier: Apache-2.0
// Draws lines over time. Shapes stretch with the width, while the labels are HTML and keep their size.
import { roundStep, shortTime } from "../ui/format.js";
import { html } from "../ui/preact.js";

const VALUE_TICKS = 3;

/** Draws a line through neighbouring values, and a dot for each value that has no neighbour. */
function Line({ values, top, colour }) {
  const known = (i) => typeof values[i] === "number";
  const at = (i) => `${(100 * (i + 0.5)) / values.length} ${100 - (100 * values[i]) / top}`;
  const indexes = [...values.keys()].filter(known);
  const lone = indexes.filter((i) => !known(i - 1) && !known(i + 1));
  return html`
    <g class="series series-${colour}">
      <path d=${indexes.map((i) => (known(i - 1) ? "L" : "M") + at(i)).join("")} />
      <path class="point" d=${lone.map((i) => `M${at(i)}h0`).join("")} />
    </g>
  `;
}

/**
 * `lines` are `{name, values}`, with null for an unknown value. `bands` are `{from, to, kind, text}`. The legend has the
 * values of the step `pointed`, or else the highest ones.
 */
export function TimeChart({ title, times, stepMillis, lines, bands, format, least, pointed, onPoint }) {
  const [start, span] = [times[0], times.length * stepMillis];
  const highest = (values) => Math.max(-1, ...values.map((value) => value ?? -1));
  const peak = Math.max(least, ...lines.map(({ values }) => highest(values)));
  const step = roundStep(peak, VALUE_TICKS);
  const ticks = Math.ceil(peak / step);
  const x = (millis) => Math.max(0, Math.min(100, (100 * (millis - start)) / span));
  const reading = (values) => (pointed === undefined ? highest(values) : (values[pointed] ?? -1));
  function point({ clientX, currentTarget }) {
    const { left, width } = currentTarget.getBoundingClientRect();
    onPoint(Math.max(0, Math.min(times.length - 1, Math.floor((times.length * (clientX - left)) / width))));
  }
  return html`
    <section class="card chart" aria-label=${title}>
      <div class="row spread">
        <h2>${title}</h2>
        <small class="muted">${times[pointed] ? shortTime(times[pointed]) : "highest values"}</small>
      </div>
      <div class="plot">
        <div class="values">
          ${Array.from(
            { length: ticks + 1 },
            (_, i) => html`
              <span>${format(i * step)}</span>
            `,
          )}
        </div>
        <svg
          viewBox="0 0 100 100"
          preserveAspectRatio="none"
          role="img"
          aria-label="${title} over time"
          onpointermove=${point}
          onpointerdown=${point}
          onpointerleave=${() => onPoint(undefined)}
        >
          ${bands.map(
            ({ from, to, kind, text }) => html`
              <rect class=${kind} x=${x(from)} width=${Math.max(0.4, x(to) - x(from))} height="100">
                <title>${text}</title>
              </rect>
            `,
          )}
          ${Array.from(
            { length: ticks + 1 },
            (_, i) => html`
              <path class="grid" d="M0 ${(100 * i) / ticks}h100" />
            `,
          )}
          ${
            times[pointed] &&
            html`
              <path class="cursor" d="M${x(times[pointed] + stepMillis / 2)} 0v100" />
            `
          }
          ${lines.map(
            ({ values }, i) => html`
              <${Line} values=${values} top=${ticks * step} colour=${i} />
            `,
          )}
        </svg>
        <div class="times">
          ${[0, 0.5, 1].map(
            (share) => html`
              <span>${shortTime(start + share * span)}</span>
            `,
          )}
        </div>
      </div>
      <p class="legend">
        ${lines.map(
          ({ name, values }, i) => html`
            <span>
              <i class="series-${i}" />
              ${name}
              <b>${reading(values) < 0 ? "–" : format(reading(values))}</b>
            </span>
          `,
        )}
      </p>
    </section>
  `;
}
