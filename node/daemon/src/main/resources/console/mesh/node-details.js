// SPDX-License-Identifier: Apache-2.0
// The panel with everything that is known about one node.
import { isAttached, toneOf } from "../models/catalogue.js";
import { bytes, count, dateTime, duration, latency, rate } from "../ui/format.js";
import { html, useEffect, useRef } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Notices, Usage } from "../ui/widgets.js";
import { rttBetween } from "./snapshot.js";

const MAX_LINKS = 5;

export const Health = ({ node }) => html`
  <span class="status ${node.health.tone}">${node.health.text}</span>
`;
export const NodeLink = ({ node }) => html`
  <a href=${link("mesh", { node: node.id })}>${node.name}</a>
`;

const fact = (name, value) => html`
  <dt>${name}</dt>
  <dd>${value}</dd>
`;
const memoryUsage = (used, total) =>
  total > 0
    ? html`
        <${Usage} share=${used / total} text="${bytes(used)} of ${bytes(total)}" />
      `
    : "–";

export function NodeDetails({ selected, mesh }) {
  const node = selected ?? mesh.self;
  const heading = useRef();
  useEffect(() => {
    if (selected) heading.current.scrollIntoView({ block: "nearest" });
  }, [selected?.id]);
  const { info, report } = node;
  const problems = [node.report_error, ...node.warnings].filter(Boolean);
  const links = node.links
    .filter((each) => each.requests_per_second > 0 && mesh.byId.has(each.peer))
    .slice(0, MAX_LINKS);
  const linkFact = (each) =>
    fact(
      html`
        <${NodeLink} node=${mesh.byId.get(each.peer)} />
      `,
      `${rate(each.requests_per_second)} · round trip ${latency(rttBetween(node, mesh.byId.get(each.peer)))}`,
    );
  const modelBadge = (model) => html`
    <a
      class="badge ${toneOf(model.shown_state)}"
      title=${model.shown_state}
      href=${link("models", { model: model.name })}
    >
      ${model.name}${!isAttached(model) && ` v${model.version}`}
    </a>
  `;
  return html`
    <aside class="card" aria-label="Node details">
      <div class="row spread">
        <h2 ref=${heading}>${node.name}${info.self && " (this node)"}</h2>
        <${Health} node=${node} />
      </div>
      <${Notices} texts=${problems} />
      <dl>
        ${report && reportFacts(node)} ${fact("Address", info.mesh_address || "never seen")}
        ${info.path && fact("Path", info.path_reason ? `${info.path} (${info.path_reason})` : info.path)}
        ${info.last_seen_millis > 0 && fact("Last seen", dateTime(info.last_seen_millis))}
        ${fact("Report", node.report_age_millis < 0 ? "none" : `${duration(node.report_age_millis)} old`)}
      </dl>
      ${
        links.length > 0 &&
        html`
          <h3>Forwards to</h3>
          <dl>${links.map(linkFact)}</dl>
        `
      }
      ${
        info.models.length > 0 &&
        html`
          <h3>Models</h3>
          <p class="badges">${info.models.map(modelBadge)}</p>
        `
      }
      <h3>Labels</h3>
      <p class="badges">
        ${Object.entries(info.labels).map(
          ([key, value]) => html`
            <span class="badge muted">${key}=${value}</span>
          `,
        )}
      </p>
    </aside>
  `;
}

function reportFacts({ report, load, gpus, rttMicros }) {
  const { status, inventory } = report;
  const { memory_total_bytes, memory_free_bytes } = inventory ?? {};
  return [
    fact(
      "Load",
      html`
        <${Usage} share=${load} text="${status.in_flight} of ${count(status.limit, "request")}" />
      `,
    ),
    fact("Memory", memoryUsage(memory_total_bytes - memory_free_bytes, memory_total_bytes)),
    gpus.map((gpu) =>
      fact(
        gpu.shares_memory ? `${gpu.name} (shared memory)` : gpu.name,
        memoryUsage(gpu.memory_used_bytes, gpu.memory_total_bytes),
      ),
    ),
    fact("Round trip", latency(rttMicros)),
    fact("Queue", latency(status.queue_micros)),
    fact("Run", latency(status.service_micros)),
    fact("Requests", `${rate(report.served_per_second)} served · ${rate(report.failed_per_second)} failed`),
    fact(
      "Process",
      `${count(status.cores, "core")} · ${bytes(status.rss_bytes)} · up ${duration(status.uptime_millis)}`,
    ),
    fact("Version", status.version),
  ];
}
