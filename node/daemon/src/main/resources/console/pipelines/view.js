// SPDX-License-Identifier: Apache-2.0
// The Pipelines view: the state of all pipelines, and the sinks and latest frame of one.
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { latency, rate, sum } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Notices } from "../ui/widgets.js";
import { LatestFrame } from "./frame.js";
import { SetAsideResults } from "./set-aside.js";

const TONES = { running: "good", connecting: "info", failing: "bad", unowned: "bad" };

const PIPELINE_COLUMNS = [
  {
    title: "Pipeline",
    cell: ({ name }) => html`
      <a href=${link("pipelines", { name })}>${name}</a>
    `,
    sortBy: ({ name }) => name,
  },
  {
    title: "State",
    cell: ({ state }) => html`
      <span class="status ${TONES[state] ?? "muted"}">${state}</span>
    `,
    sortBy: ({ state }) => state,
  },
  { title: "Site", cell: ({ site }) => site || "–", sortBy: ({ site }) => site },
  { title: "Node", cell: ({ owner }) => owner || "–" },
  { title: "Rate", cell: (pipeline) => rate(pipeline.rate) },
  { title: "Lag", cell: ({ lag_millis }) => latency(lag_millis * 1000) },
  { title: "Dropped", cell: ({ inputs }) => inputs.dropped ?? 0 },
  { title: "Queued", cell: ({ sinks }) => sum(sinks, ({ queued }) => queued) },
];

const SINK_COLUMNS = [
  {
    title: "Sink",
    cell: ({ name, fault }) => html`
      <p>${name}</p>
      ${
        fault &&
        html`
          <p class="warn">${fault}</p>
        `
      }
    `,
  },
  ...["Node", "Queued", "Sent", "Dropped"].map((title) => ({ title, cell: (sink) => sink[title.toLowerCase()] })),
];

function PipelineDetails({ name, source, state, faults, inputs, escalations, sinks }) {
  const badges = (counts, noun) =>
    Object.entries(counts)
      .filter(([, amount]) => amount > 0)
      .map(
        ([outcome, amount]) => html`
          <span class="badge muted">${noun} ${outcome}: ${amount}</span>
        `,
      );
  return html`
    <section class="card" aria-label=${name}>
      <div class="row">
        <h2>${name}</h2>
        <span class="muted">${source || "called like a model"}</span>
      </div>
      <${Notices} tone="bad" texts=${faults} />
      <p class="badges">${badges(inputs, "inputs")}${badges(escalations, "escalations")}</p>
      ${
        source &&
        html`
          <${LatestFrame} name=${name} isVideo=${!/^mqtts?:/.test(source)} />
        `
      }
      <${Table}
        label="Sinks"
        columns=${SINK_COLUMNS}
        rows=${sinks.map((sink, id) => ({ ...sink, id }))}
        empty=${state === "unowned" ? "Its sinks are listed once a node runs it." : "It has no sinks."}
      />
    </section>
  `;
}

export function PipelinesView({ mesh, parameters }) {
  const { operator } = useKeys();
  const poll = usePoll(() => read("admin/v1/pipelines"), null, MEDIUM_POLL_MILLIS);
  function show({ pipelines }) {
    // Frames may cross a priced link, so only a chosen pipeline fetches them.
    const selected = pipelines.find(({ name }) => name === parameters.name);
    return html`
      <section class="card">
        <${Table}
          label="Pipelines"
          columns=${PIPELINE_COLUMNS}
          rows=${pipelines.map((each) => ({ ...each, id: each.name }))}
          empty="There are no pipelines. Add a Pipeline to policy."
        />
      </section>
      ${
        selected &&
        html`
          <${PipelineDetails} key=${selected.name} ...${selected} />
        `
      }
    `;
  }
  return html`
    <${Heading} title="Pipelines" summary="Choose one to see its latest frame." poll=${poll} />
    <${Polled} poll=${poll} show=${show} />
    ${
      operator &&
      mesh.data &&
      html`
        <${SetAsideResults} selfId=${mesh.data.self.id} />
      `
    }
  `;
}
