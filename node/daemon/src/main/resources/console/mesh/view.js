// SPDX-License-Identifier: Apache-2.0
// The Mesh view: totals, the map, one node's details, and a table of all nodes.
import { isReady } from "../models/catalogue.js";
import { count, duration, includesText, latency, rate, sum } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { link, navigate } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Form, Search, Usage } from "../ui/widgets.js";
import { MeshMap } from "./map.js";
import { Health, NodeDetails, NodeLink } from "./node-details.js";
import { isFleet, PAGE_NODES, pageOf } from "./paging.js";
import { SiteGrid } from "./site-grid.js";

const usage = (share) => html`
  <${Usage} share=${share} />
`;
const gpuShare = (node) => Math.max(-1, ...node.gpus.map((gpu) => gpu.busy_percent / 100));

/** Defines a column for a reported value, which is negative if unknown. */
const reported = (title, sortBy, format) => ({
  title,
  sortBy,
  cell: (node) => (node.report && sortBy(node) >= 0 ? format(sortBy(node)) : "–"),
});

const COLUMNS = [
  {
    title: "Node",
    sortBy: (node) => node.name,
    cell: (node) => html`
      <${NodeLink} node=${node} />
    `,
  },
  { title: "Site", sortBy: (node) => node.site, cell: (node) => node.site || "–" },
  {
    title: "Health",
    sortBy: (node) => ["good", "muted", "warn", "bad"].indexOf(node.health.tone),
    cell: (node) => html`
      <${Health} node=${node} />
    `,
  },
  reported("Response time", (node) => node.responseMicros, latency),
  reported("Round trip", (node) => node.rttMicros, latency),
  reported("Served", (node) => node.servedRate, rate),
  reported("Load", (node) => node.load, usage),
  reported("Memory", (node) => node.memory, usage),
  reported("GPU", gpuShare, usage),
  reported("Report age", (node) => node.report_age_millis, duration),
];

export function MeshView({ mesh, parameters }) {
  const show = (data) => html`
    <${isFleet(data) ? Fleet : Nodes}
      key=${parameters.filter}
      parameters=${parameters}
      initialFilter=${parameters.filter}
      mesh=${data}
      selected=${data.byId.get(parameters.node)}
    />
  `;
  return html`
    <${Heading} title="Mesh" summary=${mesh.data && `As ${mesh.data.self.name} sees it.`} poll=${mesh} />
    <${Polled} poll=${mesh} show=${show} />
  `;
}

function matches({ name, site, health, info }, filter) {
  if (filter.startsWith("site=")) return filter === `site=${site}`;
  const texts = [name, site, health.text, ...Object.values(info.labels), ...info.models.map((model) => model.name)];
  return includesText(texts, filter);
}

function Nodes({ mesh, selected, initialFilter = "" }) {
  const [filter, setFilter] = useState(initialFilter);
  const nodes = mesh.nodes.filter((node) => matches(node, filter));
  return html`
    <${Totals} mesh=${mesh} />
    <div class="with-aside">
      <section class="card">
        <div class="row spread">
          <h2>Latency map</h2>
          <${Search} label="Filter nodes" placeholder="Node, site or model" value=${filter} onSearch=${setFilter} />
        </div>
        <${MeshMap} nodes=${nodes} sites=${mesh.sites} siteReports=${mesh.siteReports} selected=${selected} />
      </section>
      <${NodeDetails} selected=${selected} mesh=${mesh} />
    </div>
    <section class="card">
      <${Table} label="Nodes" columns=${COLUMNS} rows=${nodes} descendingBy="Health" />
    </section>
  `;
}

/** Shows all sites, and the page of nodes that the node has filtered and ordered. */
function Fleet({ mesh, selected, parameters }) {
  const { filter = "" } = parameters;
  const page = pageOf(parameters);
  const pages = Math.max(1, Math.ceil(mesh.matching / PAGE_NODES));
  // The answering node and the selected one follow the page, if they are not on it.
  const rows = mesh.listed.slice(0, Math.max(0, Math.min(PAGE_NODES, mesh.matching - (page - 1) * PAGE_NODES)));
  const total = (field) => sum(mesh.sites, (site) => site[field]);
  const turn = (to, text) =>
    to >= 1 &&
    to <= pages &&
    html`
      <a href=${link("mesh", { filter, page: to })}>${text}</a>
    `;
  return html`
    <div class="with-aside">
      <section class="card">
        <h2>${total("alive")} of ${total("nodes")} nodes alive at ${count(mesh.sites.length, "site")}</h2>
        <${SiteGrid} sites=${mesh.sites} filter=${filter} />
      </section>
      <${NodeDetails} selected=${selected} mesh=${mesh} />
    </div>
    <section class="card">
      <div class="row spread">
        <h2>${count(mesh.matching, "node")}, the worst first</h2>
        <${Form} onSubmit=${(fields) => navigate("mesh", fields)}>
          <input
            type="search"
            name="filter"
            aria-label="Filter nodes"
            placeholder="Node, site or model"
            defaultValue=${filter}
          />
        <//>
      </div>
      <${Table} label="Nodes" columns=${COLUMNS} rows=${rows} pageRows=${PAGE_NODES} empty="No node matches." />
      <p class="row">
        ${turn(page - 1, "Previous")}
        <span class="muted">Page ${page} of ${pages}</span>
        ${turn(page + 1, "Next")}
      </p>
    </section>
  `;
}

function Totals({ mesh: { nodes, sites, slowest } }) {
  const alive = nodes.filter((node) => node.info.status === "ALIVE");
  const copies = nodes.flatMap((node) => node.info.models).filter(isReady);
  const total = (field) => sum(nodes, (node) => node.report?.[field] ?? 0);
  const sitesAway = sites.filter(({ state }) => state === "away").length;
  const failed = total("failed_per_second");
  return html`
    <div class="totals">
      <${Total}
        label="Nodes alive"
        tone=${nodes.some(({ health }) => health.tone === "bad") && "bad"}
        detail="at ${count(sites.length, "site")}${sitesAway ? `, ${sitesAway} away` : ""}"
      >
        ${alive.length} of ${nodes.length}
      <//>
      <${Total} label="Requests served" detail="${rate(total("forwarded_per_second"))} forwarded">
        ${rate(total("served_per_second"))}
      <//>
      <${Total}
        label="Requests failed"
        tone=${failed > 0 && "bad"}
        detail=${html`
          <a href=${link("overview", { hours: 1 })}>which, and why</a>
        `}
      >
        ${rate(failed)}
      <//>
      <${Total} label="Models loaded" detail=${count(copies.length, "replica")}>
        ${new Set(copies.map((model) => model.name)).size}
      <//>
      <${Total}
        label="Slowest node"
        detail=${slowest ? `${latency(slowest.responseMicros)} for round trip, queue and run` : "not measured yet"}
      >
        ${
          slowest
            ? html`
                <${NodeLink} node=${slowest} />
              `
            : "–"
        }
      <//>
    </div>
  `;
}

function Total({ label, detail, tone, children }) {
  return html`
    <section class="card" aria-label=${label}>
      <h3>${label}</h3>
      <strong class=${tone || ""}>${children}</strong>
      <small class="muted">${detail}</small>
    </section>
  `;
}
