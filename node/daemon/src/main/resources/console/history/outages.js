// SPDX-License-Identifier: Apache-2.0
// Pairs events into the times for which sites and nodes were away, and lists them.
import { duration, shortTime } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { MINUTE_MILLIS } from "./series.js";

const BEGINNINGS = new Set(["site-away", "site-cut-off", "node-died", "node-left"]);
const RETURNS = new Set(["site-returned", "site-reconnected", "node-returned"]);

/** A site's outage stands for those of its nodes that begin and end within this time of it. */
const SAME_TIME_MILLIS = 2 * MINUTE_MILLIS;
const ZOOM_MARGIN_MILLIS = 10 * MINUTE_MILLIS;

const near = (a, b) => a === b || Math.abs(a - b) < SAME_TIME_MILLIS;

/** Returns `{level, subject, site, from, to}`, newest first. An end that is outside of the events is undefined. */
export function findOutages(events) {
  const outages = [];
  const latest = new Map();
  for (const { kind, subject, site, time_millis } of events.toSorted((a, b) => a.time_millis - b.time_millis)) {
    const level = kind.split("-")[0];
    const key = `${level} ${subject}`;
    const last = latest.get(key);
    const open = last && last.to === undefined;
    if (open) {
      if (RETURNS.has(kind) || kind === "node-started") last.to = time_millis;
    } else if (BEGINNINGS.has(kind) || (RETURNS.has(kind) && !last)) {
      const outage = { id: outages.length, level, subject, site, [BEGINNINGS.has(kind) ? "from" : "to"]: time_millis };
      outages.push(outage);
      latest.set(key, outage);
    } else if (kind === "node-started") {
      latest.set(key, { to: time_millis });
    }
  }
  const ofSites = outages.filter(({ level }) => level === "site");
  const covered = (node) =>
    ofSites.some(({ subject, from, to }) => subject === node.site && near(from, node.from) && near(to, node.to));
  return outages.filter((outage) => outage.level === "site" || !covered(outage)).reverse();
}

/** Returns the address of the Overview for the minutes around a span. */
export function zoomLink(parameters, from, to) {
  const end = to + ZOOM_MARGIN_MILLIS;
  return link("overview", { ...parameters, from: from - ZOOM_MARGIN_MILLIS, to: end < Date.now() && end });
}

export function Outages({ outages, parameters }) {
  const columns = [
    {
      title: "Away",
      cell: ({ level, subject, site }) => html`
        <strong>${level} ${subject}</strong>
        ${level === "node" && site && ` at ${site}`}
      `,
    },
    {
      title: "From",
      cell: ({ from, to }) =>
        from
          ? html`
              <a href=${zoomLink(parameters, from, to)}>${shortTime(from)}</a>
            `
          : "earlier",
    },
    {
      title: "Until",
      cell: ({ to }) =>
        to
          ? shortTime(to)
          : parameters.to
            ? "later"
            : html`
                <span class="status bad">still away</span>
              `,
    },
    {
      title: "For",
      cell: ({ from, to }) => (from && (to || !parameters.to) ? duration((to ?? Date.now()) - from) : "–"),
    },
  ];
  return html`
    <section class="card" aria-label="Outages">
      <h2>Outages</h2>
      <${Table} label="Outages" columns=${columns} rows=${outages} empty="No site or node went away in this time." />
    </section>
  `;
}
