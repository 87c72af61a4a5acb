// SPDX-License-Identifier: Apache-2.0
// The Why view: explains the routing of a hypothetical request.
import { read } from "../api/client.js";
import { bytes, compareText } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { navigate } from "../ui/route.js";
import { Choice, Field, NoModels } from "../ui/widgets.js";
import { DecisionChart } from "./chart.js";

const SIZES = [2 ** 10, 2 ** 17, 2 ** 20, 2 ** 23].map(String);
const PRIORITIES = ["interactive", "standard", "batch"];

const including = (options, value) => [...new Set([...options, value])];

export function WhyView({ mesh, parameters }) {
  const models = (mesh.data?.nodes ?? []).flatMap((node) => node.info.models.map(({ name }) => name)).sort(compareText);
  const query = { model: models[0], bytes: SIZES[0], priority: "standard", ...parameters };
  return query.model
    ? html`
        <${Explanation} query=${query} models=${models} mesh=${mesh.data} />
      `
    : html`
        <${Heading} title="Why" poll=${mesh} />
        <${Polled} poll=${mesh} show=${NoModels} />
      `;
}

function Explanation({ query, models, mesh }) {
  const poll = usePoll(() => read("admin/v1/explain", { query }), query);
  const set = (name) => (value) => navigate("why", { ...query, [name]: value });
  const textInput = (name, placeholder) => html`
    <input
      defaultValue=${query[name]}
      placeholder=${placeholder}
      onChange=${(event) => set(name)(event.target.value.trim())}
    />
  `;
  const sizes = including(SIZES, query.bytes).map((size) => [size, bytes(size)]);
  return html`
    <${Heading}
      title="Why"
      summary="The route of a request that enters at ${mesh?.self.name ?? "this node"} now. Nothing is sent."
      poll=${poll}
    />
    <div class="controls">
      <${Choice}
        label="Model"
        options=${including(models, query.model)}
        value=${query.model}
        onChoose=${set("model")}
      />
      <${Choice} label="Request size" options=${sizes} value=${query.bytes} onChoose=${set("bytes")} />
      <${Choice} label="Class" options=${PRIORITIES} value=${query.priority} onChoose=${set("priority")} />
      <${Field} label="Tenant">${textInput("tenant", "none")}<//>
      <${Field} label="Origin">${textInput("origin", "this node's region")}<//>
    </div>
    <${Polled}
      poll=${poll}
      show=${(explanation) => html`
        <${DecisionChart} explanation=${explanation} mesh=${mesh} />
      `}
    />
  `;
}
