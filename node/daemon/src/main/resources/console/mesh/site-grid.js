// SPDX-License-Identifier: Apache-2.0
// Draws a fleet as one square for each site, the worst first.
import { compareText } from "../ui/format.js";
import { html, useMemo } from "../ui/preact.js";
import { link } from "../ui/route.js";

/** The node's words for the states of sites, the worst first. */
const STATES = [
  { tone: "bad", text: "away", symbol: "×" },
  { tone: "warn", text: "degraded", symbol: "!" },
  { tone: "good", text: "whole", symbol: "" },
];

const rankOf = ({ state }) => STATES.findIndex(({ text }) => text === state);
export const lookOfSite = (state) => STATES[rankOf({ state })];

function Square({ site, filter }) {
  const own = `site=${site.site}`;
  const { tone, symbol } = lookOfSite(site.state);
  const text = `${site.site || "no site"}: ${site.alive} of ${site.nodes} nodes alive`;
  // Thousands of tab stops would trap a keyboard; the filter and the table lead to the same nodes.
  return html`
    <a
      class="${tone} ${filter === own ? "selected" : ""}"
      href=${link("mesh", { filter: filter !== own && own })}
      title=${text}
      aria-label=${text}
      tabindex="-1"
    >
      ${symbol}
    </a>
  `;
}

export function SiteGrid({ sites, filter }) {
  const sorted = useMemo(() => sites.toSorted((a, b) => rankOf(a) - rankOf(b) || compareText(a.site, b.site)), [sites]);
  return html`
    <div class="site-grid" role="group" aria-label="Sites">
      ${sorted.map(
        (site) => html`
          <${Square} key=${site.site} site=${site} filter=${filter} />
        `,
      )}
    </div>
    <p class="legend">
      ${STATES.map(
        ({ tone, text }, rank) => html`
          <span class=${tone}>${sites.filter((site) => rankOf(site) === rank).length} ${text}</span>
        `,
      )}
    </p>
  `;
}
