// SPDX-License-Identifier: Apache-2.0
// The calls of an ordinary client, sent with a client's key or else as the operator.
import { currentKeys } from "../keys/store.js";
import { sendAs } from "./client.js";

const INFER_TIMEOUT_MILLIS = 120_000;

function send(path, options) {
  const { client, operator, viewer } = currentKeys();
  return sendAs({ operator: !client && operator, key: client ?? viewer }, path, options);
}

const fetchJson = async (path, options) => (await send(path, options)).json();

/** A proof covers the path as the node normalises it, with only those escapes that it needs. */
const modelPath = (model) => `v2/models/${encodeURI(model).replace(/[/?#;]/g, encodeURIComponent)}`;

export const describeModel = (model) => fetchJson(modelPath(model));

/** An alias is the engine's spelling of the id, unless an operator has renamed the model. */
const shownName = ({ id, aliases = [] }) =>
  aliases.find((alias) => alias.replace(/:latest$/, "").replace(/[^\w.-]+/g, "-") === id) ?? id;

const readLanguageModels = async () => (await fetchJson("v1/models")).data;

/** Returns the names by which people know the language models, such as llama3.2:3b. */
export const listLanguageModels = async () => (await readLanguageModels()).map(shownName);

/** Returns the models that nodes and engines serve: the name to show, by the name in the mesh. */
export async function listModels() {
  const [{ models }, languageModels] = await Promise.all([fetchJson("v2/models"), readLanguageModels()]);
  const shown = new Map(languageModels.map((model) => [model.id, shownName(model)]));
  return new Map([...models, ...shown.keys()].sort().map((name) => [name, shown.get(name) ?? name]));
}

/** Returns the microseconds of each part of a request's time, by its name. */
function timingOf(response) {
  const metrics = (response.headers.get("server-timing") ?? "").matchAll(/(\w+);dur=([\d.]+)/g);
  return Object.fromEntries([...metrics].map(([, name, millis]) => [name, millis * 1000]));
}

/** Sends a Blob with an image, a recording or JSON. Returns the outputs, the nodes on the path and the timing. */
export async function infer(model, body) {
  const signal = AbortSignal.timeout(INFER_TIMEOUT_MILLIS);
  const response = await send(`${modelPath(model)}/infer`, { body, signal });
  const { outputs, parameters } = await response.json();
  return {
    outputs,
    cut: parameters.rhizome_truncated,
    path: parameters.rhizome_path.split(","),
    timing: timingOf(response),
  };
}

/** Streams a chat's answer and reasoning to `onText`, and returns the path and the timing. */
export async function chat(model, messages, signal, onText) {
  const response = await send("v1/chat/completions", {
    json: { model, messages, stream: true },
    signal,
  });
  const begunAt = performance.now();
  for await (const line of lines(response)) {
    if (!/^data: ?\{/.test(line)) continue;
    const { error, choices } = JSON.parse(line.slice("data:".length));
    if (error) throw new Error(error.message ?? error);
    // Ollama has the field `reasoning`, and llama.cpp has `reasoning_content`.
    const { content, reasoning, reasoning_content } = choices?.[0]?.delta ?? {};
    onText(content ?? "", reasoning ?? reasoning_content ?? "");
  }
  const timing = { ...timingOf(response), stream: (performance.now() - begunAt) * 1000 };
  // The headers are absent if a keep-alive comment started the response before a node was chosen.
  return { path: response.headers.get("rhizome-path")?.split(",") ?? [], timing };
}

async function* lines(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let unfinished = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const parts = (unfinished + chunk.value).split("\n");
    unfinished = parts.pop();
    yield* parts;
  }
}
