// SPDX-License-Identifier: Apache-2.0
// Draws a routing decision: one stacked bar for each holder, with its verdict or the rule that excludes it.
import { count, duration, latency, roundStep, shortId, sum } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { WithCode } from "../ui/widgets.js";

const PARTS = [
  { name: "network", field: "network_micros" },
  { name: "transfer", field: "transfer_micros" },
  { name: "queue", field: "queue_micros" },
  { name: "run", field: "service_micros" },
];

const MAX_TICKS = 5;

const total = (holder) => sum(PARTS, ({ field }) => holder[field]);

/** Gives the times in a node's sentence the precision of those in the chart. */
const reformatTimes = (text) => text.replace(/(\d+\.\d+) ms/g, (_, millis) => latency(millis * 1000));

export const chosenHolder = ({ holders, chosen }) => holders.find((holder) => holder.node_id === chosen);

/** Returns an axis whose step is 1, 2 or 5 times a power of ten. */
function axisFor(holders) {
  const longest = Math.max(10, ...holders.map(total));
  const step = roundStep(longest, MAX_TICKS);
  const steps = Math.ceil(longest / step);
  return {
    ticks: Array.from({ length: steps + 1 }, (_, i) => i * step),
    scale: (micros) => `${(100 * micros) / (steps * step)}%`,
  };
}

/** Names the part of the estimate in which a holder loses most against the chosen one. */
function largestLoss(holder, chosen) {
  const loss = ({ field }) => holder[field] - chosen[field];
  return PARTS.reduce((worst, part) => (loss(part) > loss(worst) ? part : worst)).name;
}

function comparison(chosen, others) {
  const next = others.find((holder) => !holder.excluded);
  if (!next) return others.length ? "Every other holder is excluded." : "No other node serves the model now.";
  const lead = total(next) - total(chosen);
  return lead > 0
    ? `The next best, ${next.name}, would take ${latency(lead)} longer, mostly in ${largestLoss(next, chosen)} time.`
    : `The estimate for ${next.name} is no higher, but the router does not decide by this estimate alone.`;
}

function outcomeOf(chosen, fallback) {
  if (fallback) return `The request would fall back to ${fallback.model}, ${fallback.verdict}`;
  return chosen ? `The router chooses ${chosen.name}` : "The request would be refused";
}

/** `mesh` is optional and supplies the names of sites and of the relay. */
export function DecisionChart({ explanation, mesh }) {
  const { holders, changes, refusal_reason, relay, router, model, version, fallbacks = [] } = explanation;
  const fallback = fallbacks.find((each) => each.chosen);
  const chosen = chosenHolder(explanation);
  const others = holders
    .filter((holder) => holder !== chosen)
    .sort((a, b) => a.excluded - b.excluded || total(a) - total(b));
  const axis = axisFor(holders);
  const row = (holder) => html`
    <${Candidate}
      key=${holder.node_id}
      holder=${holder}
      chosen=${chosen}
      axis=${axis}
      node=${mesh?.byId.get(holder.node_id)}
      model=${model}
      change=${changes.find((change) => change.node_id === holder.node_id)}
    />
  `;
  return html`
    <section class="card decision" aria-label="Routing decision">
      <div>
        <h2>${outcomeOf(chosen, fallback)}</h2>
        <p class="muted"><${WithCode} text=${chosen ? comparison(chosen, others) : `${model}: ${refusal_reason}`} /></p>
        ${fallbacks
          .filter((each) => each !== fallback)
          .map(
            (each) => html`
              <p class="muted">Fallback ${each.model}: ${each.verdict}</p>
            `,
          )}
      </div>
      <p class="badges">
        <span class="badge muted">${model}${version > 0 && ` v${version}`}</span>
        <span class="badge muted">router ${router}</span>
        <span class="badge muted">${count(holders.length, "holder")}</span>
        ${
          relay &&
          html`
            <span class="badge warn">relayed by ${mesh?.byId.get(relay)?.name ?? shortId(relay)}</span>
          `
        }
      </p>
      ${
        holders.length > 0 &&
        html`
          <ol>
            <li class="candidate" aria-hidden="true">
              <div class="axis">
                ${axis.ticks.map(
                  (tick) => html`
                    <span>${latency(tick)}</span>
                  `,
                )}
              </div>
            </li>
            ${chosen && row(chosen)}${others.map(row)}
          </ol>
          <small class="muted">
            “Run” is the figure that the router uses: the expected run time of this request there.
          </small>
        `
      }
    </section>
  `;
}

function Candidate({ holder, chosen, axis, node, model, change }) {
  const site = node?.site;
  const traffic = node?.report?.models.find(({ name, version }) => name === model && version === holder.version);
  // A copy that is only stored is passed over, but is no fault.
  const stored = holder.excluded && holder.verdict.startsWith("cold");
  const state = holder === chosen ? "chosen" : holder.excluded ? "excluded" : "";
  const age =
    holder.load_age_micros < 0
      ? "queue and run not reported yet"
      : `load ${holder.in_flight}/${holder.limit}, ${duration(holder.load_age_micros / 1000)} old`;
  return html`
    <li class="candidate ${state}">
      <div class="holder">
        <a href=${link("mesh", { node: holder.node_id })}>${holder.name}</a>
        <small class="muted">${site && `${site} · `}${age}</small>
        ${
          traffic?.mean_micros > 0 &&
          html`
            <small class="muted">this model took ${latency(traffic.mean_micros)} there</small>
          `
        }
      </div>
      <div class="estimate">
        <div class="bar">
          ${PARTS.map(
            ({ name, field }) => html`
              <span class=${name} title=${name} style=${{ width: axis.scale(holder[field]) }} />
            `,
          )}
          ${
            chosen &&
            html`
              <i style=${{ left: axis.scale(total(chosen)) }} />
            `
          }
        </div>
        <p class="legend">
          ${PARTS.map(
            ({ name, field }) => html`
              <span>
                <i class=${name} />
                ${name} ${latency(holder[field])}
              </span>
            `,
          )}
        </p>
      </div>
      <strong>${latency(total(holder))}</strong>
      <div class="verdict">
        <span class="badge ${(!stored && { chosen: "good", excluded: "bad" }[state]) || "muted"}">
          ${stored ? "not loaded" : state || holder.verdict}
        </span>
        ${
          holder.excluded
            ? html`
                <small class=${stored ? "muted" : "bad"}>${holder.verdict}</small>
              `
            : change &&
              html`
                <small class="muted">Would win ${reformatTimes(change.condition)}</small>
              `
        }
      </div>
    </li>
  `;
}
