// SPDX-License-Identifier: Apache-2.0
// The "Try it" view: picks the form that fits a model, and sends a real request.
import { describeModel, infer, listModels } from "../api/inference.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { navigate } from "../ui/route.js";
import { Choice, NoModels, Problem } from "../ui/widgets.js";
import { Answer } from "./answer.js";
import { Chat } from "./chat.js";
import { formFor } from "./forms.js";
import { Trace, traced } from "./trace.js";

export function TryView({ mesh, parameters }) {
  const names = usePoll(listModels);
  function show(models) {
    const model = parameters.model ?? [...models.keys()][0];
    if (!model)
      return html`
        <${NoModels} />
      `;
    return html`
      <div class="controls">
        <${Choice}
          label="Model"
          options=${models.has(model) ? [...models] : [...models, model]}
          value=${model}
          onChoose=${(name) => navigate("try", { model: name })}
        />
      </div>
      <${ModelTrial} key=${model} model=${model} mesh=${mesh.data} />
    `;
  }
  return html`
    <${Heading} title="Try it" summary="Send a request, and see the answer and its path." poll=${names} />
    <${Polled} poll=${names} show=${show} />
  `;
}

function ModelTrial({ model, mesh }) {
  const metadata = usePoll(() => describeModel(model));
  // The models of engines declare no tensors.
  const show = ({ inputs }) => html`
    <${inputs?.length ? Inference : Chat} model=${model} inputs=${inputs} mesh=${mesh} />
  `;
  return html`
    <${Polled} poll=${metadata} show=${show} />
  `;
}

function Inference({ model, inputs, mesh }) {
  const { run, busy, data, error } = useAction(async (request) => ({
    request,
    ...(await traced(model, request.body.size, () => infer(model, request.body))),
  }));
  return html`
    <div class="halves">
      <section class="card">
        <h2>Request</h2>
        <${formFor(inputs)} inputs=${inputs} onSend=${run} />
      </section>
      <section class="card" aria-label="Answer" aria-live="polite">
        <h2>Answer</h2>
        <${Problem} error=${error} />
        ${
          data &&
          html`
            <${Answer} request=${data.request} outputs=${data.outputs} cut=${data.cut} />
          `
        }
        ${
          !data &&
          !error &&
          html`
            <p class="empty">${busy ? "Waiting for the answer…" : "Nothing was sent yet."}</p>
          `
        }
      </section>
    </div>
    ${
      data &&
      html`
        <${Trace} trace=${data} mesh=${mesh} />
      `
    }
  `;
}
