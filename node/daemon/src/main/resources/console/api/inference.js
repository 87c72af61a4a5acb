// SPDX-License-Identifier: Apache-2.0
// The calls of an ordinary client, sent with the client key.
import { currentKeys } from "../keys/store.js";
import { bearer, fetchJson, send } from "./client.js";

const INFER_TIMEOUT_MILLIS = 120_000;

const headers = () => bearer(currentKeys().client);
const modelPath = (model) => `v2/models/${encodeURIComponent(model)}`;

export const describeModel = (model) => fetchJson(modelPath(model), { headers: headers() });

/** Returns the names of the models that nodes and engines serve. */
export async function listModels() {
  const [{ models }, { data }] = await Promise.all(
    ["v2/models", "v1/models"].map((path) => fetchJson(path, { headers: headers() })),
  );
  return [...new Set([...models, ...data.map(({ id }) => id)])].sort();
}

/** Sends a Blob with an image, a recording or JSON. Returns the outputs and the names of the nodes on the path. */
export async function infer(model, body) {
  const signal = AbortSignal.timeout(INFER_TIMEOUT_MILLIS);
  const { outputs, parameters } = await fetchJson(`${modelPath(model)}/infer`, { body, headers: headers(), signal });
  return { outputs, path: parameters.rhizome_path.split(",") };
}

/** Streams a chat answer to `onText`, and returns the path. */
export async function chat(model, messages, signal, onText) {
  const response = await send("v1/chat/completions", {
    json: { model, messages, stream: true },
    headers: headers(),
    signal,
  });
  for await (const line of lines(response)) {
    if (!/^data: ?\{/.test(line)) continue;
    const { error, choices } = JSON.parse(line.slice("data:".length));
    if (error) throw new Error(error.message ?? error);
    onText(choices?.[0]?.delta?.content ?? "");
  }
  // The header is absent if a keep-alive comment started the response before a node was chosen.
  return { path: response.headers.get("rhizome-path")?.split(",") ?? [] };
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
