// SPDX-License-Identifier: Apache-2.0
// Lists the times for which sites and nodes were away.
import { duration, shortTime } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { MINUTE_MILLIS } from "./series.js";

const ZOOM_MARGIN_MILLIS = 10 * MINUTE_MILLIS;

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
      cell: ({ from_millis: from, to_millis: to }) =>
        from
          ? html`
              <a href=${zoomLink(parameters, from, to || Infinity)}>${shortTime(from)}</a>
            `
          : "earlier",
    },
    {
      title: "Until",
      cell: ({ to_millis: to, ongoing }) =>
        ongoing && !parameters.to
          ? html`
              <span class="status bad">still away</span>
            `
          : to
            ? shortTime(to)
            : "later",
    },
    {
      title: "For",
      cell: ({ from_millis: from, to_millis: to, ongoing }) =>
        from && (to || (ongoing && !parameters.to)) ? duration((to || Date.now()) - from) : "–",
    },
  ];
  return html`
    <section class="card" aria-label="Outages">
      <h2>Outages</h2>
      <${Table}
        label="Outages"
        columns=${columns}
        rows=${outages.map((outage, id) => ({ ...outage, id }))}
        empty="No site or node went away in this time."
      />
    </section>
  `;
}
