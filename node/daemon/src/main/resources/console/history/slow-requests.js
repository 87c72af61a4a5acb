// SPDX-License-Identifier: Apache-2.0
// Lists the slow and failed requests that entered at one node, or those with a request id.
import { read } from "../api/client.js";
import { dateTime, latency } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Choice, Field, Form, Problem } from "../ui/widgets.js";
import { scopeQuery } from "./scope.js";

const PARTS = ["network", "queue", "preparation", "model"];

const paragraph = (text, tone = "") => html`
  <p class=${tone}>${text}</p>
`;

const describeParts = ({ parts }) =>
  parts ? PARTS.map((part) => `${part} ${latency(parts[`${part}_micros`])}`).join(", ") : "no answer began";

const describeAttempt = ({ via, node, outcome }) => paragraph(`${[...via, node].join(" → ")}: ${outcome}`);

const COLUMNS = [
  { title: "Time", cell: ({ time_millis }) => dateTime(time_millis), sortBy: ({ time_millis }) => time_millis },
  { title: "Id", cell: ({ requestId }) => paragraph(requestId) },
  { title: "Key", cell: ({ key }) => key || "–" },
  {
    title: "Model",
    cell: ({ model, fallback_for }) =>
      paragraph(fallback_for ? `${model}, as the fallback for ${fallback_for}` : model),
  },
  {
    title: "Outcome",
    cell: ({ failure, reasons }) => (failure ? paragraph([failure, ...reasons].join(", "), "bad") : "ok"),
  },
  { title: "Took", cell: ({ total_micros }) => latency(total_micros), sortBy: ({ total_micros }) => total_micros },
  { title: "Parts", cell: (request) => paragraph(describeParts(request)) },
  { title: "Attempts", cell: ({ attempts }) => attempts.map(describeAttempt) },
];

export function SlowRequests({ mesh, scope }) {
  const [chosen, setChosen] = useState(mesh.self.id);
  const [id, setId] = useState("");
  // An id that a node has made begins with the start of that node's id.
  const entry = mesh.nodes.find((node) => id.startsWith(`req_${node.id.slice(0, 8)}`))?.id ?? chosen;
  function readRequests() {
    const { from_millis, to_millis } = scopeQuery(scope);
    const query = id ? { id } : { from_millis, to_millis, model: scope.model };
    return read(`admin/v1/nodes/${entry}/requests`, { query });
  }
  const { data, error } = usePoll(readRequests, [entry, id, scope], SLOW_POLL_MILLIS);
  const rows = (data?.requests ?? []).map((request, i) => ({ ...request, requestId: request.id, id: i }));
  return html`
    <section class="card" aria-label="Slow and failed requests">
      <h2>Slow and failed requests</h2>
      <${Form} class="controls" onSubmit=${(fields) => setId(fields.id.trim())}>
        <${Choice}
          label="Entered at"
          options=${mesh.nodes.map((node) => [node.id, node.name])}
          value=${entry}
          onChoose=${setChosen}
        />
        <${Field} label="Request id"><input name="id" placeholder="req_…" autocomplete="off" /><//>
        <button>Find</button>
      <//>
      <${Problem} error=${error} />
      ${
        data &&
        html`
          <${Table}
            label="Slow and failed requests"
            columns=${COLUMNS}
            rows=${rows}
            descendingBy="Time"
            pageRows=${10}
            empty="That node has kept no such request."
          />
        `
      }
    </section>
  `;
}
