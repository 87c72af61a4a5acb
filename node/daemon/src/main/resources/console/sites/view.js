// SPDX-License-Identifier: Apache-2.0
// The first page of a fleet: one row for each site, the worst first, and the problems with their remedies.
import { read } from "../api/client.js";
import { isFleet } from "../mesh/paging.js";
import { lookOfSite } from "../mesh/site-grid.js";
import { Problems, readProblems } from "../overview/problems.js";
import { compareText, count, includesText, localTimes, number, shortTime } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";

/** A page beyond the last asks no site for its live reports. */
const TOTALS_ONLY = { offset: 1_000_000, site_details: true };
const GIGABYTE = 1e9;
const TONES = { critical: "bad", warning: "warn" };

/** Reads the rows and the list of problems together, so that both show the same moment. */
async function readSites() {
  const [{ totals }, { problems }, summary] = await Promise.all([
    read("admin/v1/mesh", { query: TOTALS_ONLY }),
    read("admin/v1/problems", { query: { with_alerts: true } }),
    readProblems(),
  ]);
  const bySite = Map.groupBy(problems, ({ site }) => site);
  const rows = totals.sites
    .map(({ site, state, nodes, details }) => ({
      id: site,
      state,
      nodes,
      ...details,
      // The node lists the most severe problem first.
      problems: [...Map.groupBy(bySite.get(site) ?? [], ({ kind }) => kind).values()].map(([worst]) => worst),
    }))
    .sort(
      (a, b) =>
        a.present / a.nodes - b.present / b.nodes || b.problems.length - a.problems.length || compareText(a.id, b.id),
    );
  return { rows, summary };
}

const siteState = ({ state, present, nodes }) => html`
  <span class="status ${lookOfSite(state).tone}">${state} · ${present} of ${nodes}</span>
`;

const lastContact = ({ present, last_seen_millis: seen }) => (present > 0 ? "now" : seen ? shortTime(seen) : "–");

function modelVersions({ models, model_versions: all }) {
  return models.join(", ") + (all > models.length ? ` and ${all - models.length} more` : "") || "–";
}

function dataSpent({ month_bytes: spent, monthly_cap_bytes: cap }) {
  if (spent < 0) return "–";
  const wholeMegabytes = Math.ceil(spent / 1e6) * 1e6;
  return `${number(wholeMegabytes / GIGABYTE)}${cap < 0 ? "" : ` of ${number(cap / GIGABYTE)}`} GB`;
}

const problemBadge = ({ kind, severity, summary }) => html`
  <a
    class="badge ${TONES[severity] ?? "info"}"
    title=${localTimes(summary)}
    href=${link("overview", { problem: kind })}
  >
    ${kind}
  </a>
`;

const siteLink = ({ id }) => html`
  <a href=${link("mesh", { filter: `site=${id}` })}>${id || "no site"}</a>
`;

const COLUMNS = [
  { title: "Site", cell: siteLink, sortBy: (site) => site.id },
  { title: "Nodes", cell: siteState, sortBy: (site) => site.nodes - site.present },
  {
    title: "Last contact",
    cell: lastContact,
    sortBy: (site) => (site.present > 0 ? 0 : 1 / (site.last_seen_millis + 1)),
  },
  { title: "Release", cell: (site) => site.releases.join(", ") || "–", sortBy: (site) => site.releases.join() },
  { title: "Models", cell: modelVersions, sortBy: modelVersions },
  { title: "Data this month", cell: dataSpent, sortBy: (site) => site.month_bytes },
  { title: "Problems", cell: (site) => site.problems.map(problemBadge), sortBy: (site) => site.problems.length },
];

export function SitesView({ mesh }) {
  const sites = usePoll(readSites, null, mesh.data && !isFleet(mesh.data) ? MEDIUM_POLL_MILLIS : SLOW_POLL_MILLIS);
  const [search, setSearch] = useState("");
  const matches = (site) =>
    includesText([site.id, ...site.releases, ...site.models, ...site.problems.map(({ kind }) => kind)], search);
  const showSites = ({ rows, summary }) => html`
    <section class="card">
      <input
        type="search"
        aria-label="Search sites"
        placeholder="Site, release or model"
        value=${search}
        onInput=${({ target }) => setSearch(target.value)}
      />
      <${Table} label="Sites" columns=${COLUMNS} rows=${rows.filter(matches)} empty="No site matches." />
    </section>
    <${Problems} ...${summary} stale=${Boolean(sites.error)} />
  `;
  const inReach = sites.data?.rows.filter(({ state }) => state !== "away").length;
  const summary = sites.data && `${inReach} of ${count(sites.data.rows.length, "site")} in reach.`;
  return html`
    <${Heading} title="Sites" summary=${summary} poll=${sites} />
    <${Polled} poll=${sites} show=${showSites} />
  `;
}
