// SPDX-License-Identifier: Apache-2.0
// The models of one engine with their sizes and speeds, and what an operator can do with those of an Ollama.
import { command } from "../api/changes.js";
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { toneOf } from "../models/catalogue.js";
import { Dialog, DialogButton } from "../ui/dialog.js";
import { bytes, number, percent } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { SLOW_POLL_MILLIS, useAction, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Choice, Field, Form, Meter, Problem } from "../ui/widgets.js";
import { ActionButton } from "./action-button.js";

export const sizeOf = ({ size_bytes }) => (size_bytes > 0 ? bytes(size_bytes) : "");
export const speedOf = ({ tokens_per_second }) => (tokens_per_second > 0 ? number(tokens_per_second) : "");

function memoryOf({ loaded, hidden, memory_bytes, gpu_bytes }) {
  if (hidden) return `not offered: ${hidden}`;
  if (!loaded) return "idle";
  if (!(memory_bytes > 0)) return "loaded";
  return `loaded, ${bytes(memory_bytes)}${gpu_bytes > 0 ? `, ${percent(gpu_bytes / memory_bytes)} on the GPU` : ""}`;
}

const NAME_COLUMN = {
  title: "Model",
  cell: ({ name, own_name, hidden }) =>
    hidden
      ? own_name
      : html`
          <a href=${link("try", { model: name })}>${own_name}</a>
        `,
};

/** An engine knows its memory, but only the node knows whether the model gets requests. */
const stateColumn = (node) => ({
  title: "State",
  cell(model) {
    const state = node.info.models.find(({ name }) => name === model.name)?.shown_state;
    const isOut = state === "paused" || state === "engine unavailable";
    const tone = isOut ? toneOf(state) : model.loaded && !model.hidden ? "good" : "muted";
    return html`
      <span class="status ${tone}">${isOut ? state : memoryOf(model)}</span>
    `;
  },
});

/** Makes a column, unless no model has a value for it. */
export const columnOf = (models, title, textOf) =>
  models.some(textOf) ? [{ title, cell: (model) => textOf(model) || "–" }] : [];

export function EngineModels({ engine, node, mesh, onChange }) {
  const { operator } = useKeys();
  const action = useAction(async (name, { name: model }) => {
    await command(name, node.id, { name: model });
    onChange();
  });
  const { models } = engine;
  const copy = (model) => (close) => html`
    <${CopyDialog} model=${model} mesh=${mesh} onClose=${close} />
  `;
  const actions = {
    title: "Actions",
    cell: (model) =>
      !model.hidden &&
      html`
        <div class="actions">
          <button aria-disabled=${action.busy} onClick=${() => action.run(model.loaded ? "unload" : "load", model)}>
            ${model.loaded ? "Unload" : "Load"}
          </button>
          <${DialogButton} text="Copy to" show=${copy(model)} />
          <${ActionButton}
            text="Delete"
            node=${node}
            preview=${{ action: "delete", models: model.name }}
            question="Delete ${model.own_name} from ${node.name}?"
            busy=${action.busy}
            onConfirm=${() => action.run("remove", model)}
          />
        </div>
      `,
  };
  const columns = [
    NAME_COLUMN,
    ...columnOf(models, "Size", sizeOf),
    ...columnOf(models, "Quantization", ({ quantization }) => quantization),
    stateColumn(node),
    ...columnOf(models, "Tokens/s", speedOf),
    ...(operator && engine.kind === "Ollama" ? [actions] : []),
  ];
  return html`
    <${Table} label="Models of ${engine.url}" columns=${columns} rows=${models.map((m) => ({ ...m, id: m.name }))} />
    <${Problem} error=${action.error} />
  `;
}

/** An unload stops a pull or copy. The last release answers it as if none were running. */
function CancelButton({ node, name }) {
  const cancelling = useAction(() =>
    command("unload", node.id, { name }).catch((error) => {
      if (error.status !== 404) throw error;
      throw new Error(`Nothing was cancelled: the download has ended, or ${node.name} needs an upgrade for this.`);
    }),
  );
  return html`
    <button aria-disabled=${cancelling.busy} onClick=${cancelling.run}>Cancel the download</button>
    <${Problem} error=${cancelling.error} />
  `;
}

/** The progress of the models that arrive at a machine. */
export const Arrivals = ({ node, canCancel }) =>
  (node?.report?.transfers ?? []).map(({ name, stage, bytes_done, bytes_total }) => {
    const state = stage === "FETCHING" ? `${bytes(bytes_done)} of ${bytes(bytes_total)}` : stage.toLowerCase();
    return html`
      <p><${Meter} share=${bytes_done / bytes_total} text="${name}: ${state}" /></p>
      ${
        stage === "FETCHING" &&
        canCancel?.(name) &&
        html`
          <div class="row" key=${name}><${CancelButton} node=${node} name=${name} /></div>
        `
      }
    `;
  });

const goesOn = (node, name) => html`
  <p class="muted" role="status">It goes on if you close this window.</p>
  <${CancelButton} node=${node} name=${name} />
`;

/** Each machine is asked on its own, so a fleet offers only some. */
const MAX_ASKED = 24;

async function hasOllama({ id }) {
  const { engines } = await read(`admin/v1/nodes/${id}/engines`).catch(() => ({ engines: [] }));
  return engines.some(({ kind }) => kind === "Ollama") && id;
}

function CopyDialog({ model, mesh, onClose }) {
  const [chosen, setChosen] = useState();
  const lacking = mesh.nodes.filter(({ up, info }) => up && !info.models.some(({ name }) => name === model.name));
  const able = usePoll(() => Promise.all(lacking.slice(0, MAX_ASKED).map(hasOllama)), null, SLOW_POLL_MILLIS).data;
  const targets = lacking.filter(({ id }) => able?.includes(id));
  const target = mesh.nodes.find(({ id }) => id === chosen) ?? targets[0];
  const copying = useAction(async () => {
    setChosen(target.id);
    await command("load", target.id, { name: model.name });
    onClose();
  });
  return html`
    <${Dialog} title="Copy ${model.own_name}" closeText="Close" onClose=${onClose}>
      ${
        target
          ? html`
              <p>The machine's Ollama gets it from this mesh, without the internet, and loads it.</p>
              <div class="controls">
                <${Choice}
                  label="To"
                  options=${[...new Set([...(copying.busy ? [] : targets), target])].map(({ id, name }) => [id, name])}
                  value=${target.id}
                  onChoose=${setChosen}
                />
                <button class="primary" aria-disabled=${copying.busy} onClick=${copying.run}>Copy</button>
              </div>
              <${Arrivals} node=${target} />
              ${copying.busy && goesOn(target, model.name)}
              <${Problem} error=${copying.error} />
            `
          : html`
              <p>${able ? "No machine that is up has an Ollama without this model." : "Asking the machines…"}</p>
            `
      }
    <//>
  `;
}

export function PullDialog({ node, onPulled, onClose }) {
  const [pulled, setPulled] = useState();
  const pulling = useAction(async ({ name }) => {
    setPulled(name.trim());
    await command("load", node.id, { name: name.trim(), pull: true });
    onPulled();
    onClose();
  });
  return html`
    <${Dialog} title="Add a model to ${node.name}" closeText="Close" onClose=${onClose}>
      <p>It comes from another machine if one has it. Otherwise Ollama downloads it.</p>
      <${Form} class="controls" onSubmit=${pulling.run}>
        <${Field} label="Its name in Ollama">
          <input name="name" placeholder="llama3.2:3b" autocomplete="off" autocapitalize="off" autofocus required />
        <//>
        <button class="primary" aria-disabled=${pulling.busy}>Add</button>
      <//>
      <${Arrivals} node=${node} />
      ${pulling.busy && goesOn(node, pulled)}
      <${Problem} error=${pulling.error} />
    <//>
  `;
}
