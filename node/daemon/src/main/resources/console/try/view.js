// SPDX-License-Identifier: Apache-2.0
// The "Try it" view: picks the form that fits a model, and sends a real request.
import { describeModel, embed, infer, listModels, rank } from "../api/inference.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useLayoutEffect, useState } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { link, navigate } from "../ui/route.js";
import { Choice, NoModels, Problem } from "../ui/widgets.js";
import { Answer } from "./answer.js";
import { Chat } from "./chat.js";
import { formFor } from "./forms.js";
import { chattedModels } from "./saved-chats.js";
import { Trace, traced } from "./trace.js";

const textInputs = (...names) => names.map((name) => ({ name, datatype: "BYTES" }));

/** The tasks of engines' models that take a form in place of a chat. */
const ENGINE_FORMS = {
  embeddings: { inputs: textInputs("text"), send: (model, { texts }) => embed(model, texts) },
  ranking: { inputs: textInputs("query", "text"), send: (model, { query, texts }) => rank(model, query, texts) },
};

export function TryView({ mesh, parameters }) {
  const names = usePoll(listModels);
  const served = names.data ?? new Map();
  // A model that has gone stays in the list for the sake of its chats.
  const all = [...new Set([...served.keys(), ...chattedModels(), parameters.model])].filter(Boolean);
  const model = parameters.model ?? all[0];
  const isSettled = Boolean(names.data ?? names.error);
  // The first model goes into the URL, so that a change of the list does not replace it.
  useLayoutEffect(() => {
    if (isSettled && model && !parameters.model) location.replace(link("try", { model }));
  }, [isSettled, model, parameters.model]);
  function show() {
    if (!model)
      return html`
        <${NoModels} />
      `;
    return html`
      <div class="controls">
        <${Choice}
          label="Model"
          options=${all.map((name) => [name, served.get(name)?.shown ?? (names.data ? `${name} (not served)` : name)])}
          value=${model}
          onChoose=${(name) => navigate("try", { model: name })}
        />
      </div>
      <${ModelTrial} key=${model} model=${model} listed=${served.get(model)} mesh=${mesh.data} />
    `;
  }
  return html`
    <${Heading} title="Try it" summary="Send a request, and see the answer and its path." poll=${names} />
    <${Polled} poll=${{ ...names, data: names.data ?? (names.error && chattedModels().length > 0) }} show=${show} />
  `;
}

function ModelTrial({ model, listed, mesh }) {
  const metadata = usePoll(() => describeModel(model));
  const [chosen, setChosen] = useState(listed?.task);
  function show({ inputs }) {
    if (inputs?.length)
      return html`
        <${Inference} model=${model} inputs=${inputs} mesh=${mesh} send=${({ body }) => infer(model, body)} />
      `;
    // The models of engines declare no tensors, and some engines do not tell their task.
    const task = listed?.task ?? chosen ?? "chat";
    const form = ENGINE_FORMS[task];
    return html`
      ${
        listed &&
        !listed.task &&
        html`
          <div class="controls">
            <${Choice}
              label="Task"
              options=${["chat", ...Object.keys(ENGINE_FORMS)]}
              value=${task}
              onChoose=${setChosen}
            />
          </div>
        `
      }
      ${
        form
          ? html`
              <${Inference}
                model=${model}
                key=${task}
                inputs=${form.inputs}
                mesh=${mesh}
                send=${(request) => form.send(model, request)}
              />
            `
          : html`
              <${Chat} model=${model} mesh=${mesh} />
            `
      }
    `;
  }
  // The view above says so if the node does not answer.
  const onlyChats = metadata.error && chattedModels().includes(model) ? {} : undefined;
  return html`
    <${Polled}
      poll=${{ error: metadata.error?.status !== 0 && metadata.error, data: metadata.data ?? onlyChats }}
      show=${show}
    />
  `;
}

function Inference({ model, inputs, mesh, send }) {
  const { run, busy, data, error } = useAction(async (request) => ({
    request,
    ...(await traced(model, request.body.size, () => send(request))),
  }));
  return html`
    <div class="halves">
      <section class="card">
        <h2>Request</h2>
        <${formFor(inputs)} model=${model} inputs=${inputs} onSend=${run} />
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
