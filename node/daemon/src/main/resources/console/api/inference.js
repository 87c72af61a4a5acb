// SPDX-License-Identifier: Apache-2.0
// The calls of an ordinary client, sent with a client's key or else as the operator.
import { currentKeys } from "../keys/store.js";
import { jsonOf, NO_ANSWER, sendAs } from "./client.js";

const INFER_TIMEOUT_MILLIS = 120_000;

function send(path, options) {
  const { client, operator, viewer } = currentKeys();
  return sendAs({ operator: !client && operator, key: client ?? viewer }, path, options);
}

const fetchJson = async (path, options) => jsonOf(await send(path, options));

/** A proof covers the path as the node normalises it, with only those escapes that it needs. */
const modelPath = (model) => `v2/models/${encodeURI(model).replace(/[/?#;]/g, encodeURIComponent)}`;

export const describeModel = (model) => fetchJson(modelPath(model));

/** An alias is the engine's spelling of the id, unless an operator has renamed the model. */
const shownName = ({ id, aliases = [] }) =>
  aliases.find((alias) => alias.replace(/:latest$/, "").replace(/[^\w.-]+/g, "-") === id) ?? id;

const TASKS = { completion: "chat", embedding: "embeddings", rerank: "ranking" };
const taskOf = ({ capabilities = [] }) => TASKS[Object.keys(TASKS).find((word) => capabilities.includes(word))];

/**
 * Returns the models that nodes and engines serve, by their name in the mesh. Each has the name by which people know
 * it, such as llama3.2:3b, and its `task`: chat, embeddings or ranking, if the node tells that.
 */
export async function listModels() {
  const [{ models }, { data }] = await Promise.all([fetchJson("v2/models"), fetchJson("v1/models")]);
  const known = new Map(data.map((model) => [model.id, { shown: shownName(model), task: taskOf(model) }]));
  return new Map([...models, ...known.keys()].sort().map((name) => [name, known.get(name) ?? { shown: name }]));
}

/** Returns the microseconds of each part of a request's time, by its name. */
function timingOf(response) {
  const metrics = (response.headers.get("server-timing") ?? "").matchAll(/(\w+);dur=([\d.]+)/g);
  return Object.fromEntries([...metrics].map(([, name, millis]) => [name, millis * 1000]));
}

/** Returns what a response says of its way. A stream whose first token is late has only its id. */
function originOf(response) {
  const header = (name) => response.headers.get(name);
  return {
    path: header("rhizome-path")?.split(",") ?? [],
    timing: timingOf(response),
    requestId: header("x-request-id"),
    answeredBy: {
      model: header("rhizome-model"),
      version: header("rhizome-model-version"),
      weights: header("rhizome-weights"),
    },
  };
}

/** Sends a Blob with an image, a recording or JSON. Returns the outputs, the indexes of cut inputs, and the origin. */
export async function infer(model, body) {
  const signal = AbortSignal.timeout(INFER_TIMEOUT_MILLIS);
  const response = await send(`${modelPath(model)}/infer`, { body, signal });
  const { outputs, parameters } = await jsonOf(response);
  return {
    ...originOf(response),
    outputs,
    cut: parameters.rhizome_truncated,
    path: parameters.rhizome_path.split(","),
  };
}

/** Embeds texts with the model of an engine, and returns the same as `infer`. */
export async function embed(model, input) {
  const signal = AbortSignal.timeout(INFER_TIMEOUT_MILLIS);
  const response = await send("v1/embeddings", { json: { model, input }, signal });
  const vectors = (await jsonOf(response)).data.map(({ embedding }) => embedding);
  const output = { name: "embedding", datatype: "FP32", shape: [vectors.length, vectors[0].length] };
  const cut = response.headers.get("rhizome-truncated") ?? undefined;
  return { ...originOf(response), outputs: [{ ...output, data: vectors.flat() }], cut };
}

/** Scores texts against a query with the model of an engine, and returns the same as `infer`. */
export async function rank(model, query, documents) {
  const signal = AbortSignal.timeout(INFER_TIMEOUT_MILLIS);
  const response = await send("v1/rerank", { json: { model, query, documents }, signal });
  const { results } = await jsonOf(response);
  const data = results.toSorted((a, b) => a.index - b.index).map(({ relevance_score }) => relevance_score);
  const cut = response.headers.get("rhizome-truncated") ?? undefined;
  return { ...originOf(response), outputs: [{ name: "score", datatype: "FP32", shape: [data.length], data }], cut };
}

/** Streams a chat's answer and reasoning to `onText`. Returns the origin, the `finish` reason, and if the input was cut. */
export async function chat(model, messages, signal, onText) {
  const response = await send("v1/chat/completions", {
    json: { model, messages, stream: true },
    signal,
  });
  const begunAt = performance.now();
  let finish;
  for await (const line of lines(response)) {
    if (/^data: ?\[DONE]/.test(line)) finish ??= "stop";
    if (!/^data: ?\{/.test(line)) continue;
    const { error, choices } = JSON.parse(line.slice("data:".length));
    if (error) throw new Error(error.message ?? error);
    finish = choices?.[0]?.finish_reason ?? finish;
    // Ollama has the field `reasoning`, and llama.cpp has `reasoning_content`.
    const { content, reasoning, reasoning_content } = choices?.[0]?.delta ?? {};
    onText(content ?? "", reasoning ?? reasoning_content ?? "");
  }
  const origin = originOf(response);
  origin.timing.stream = (performance.now() - begunAt) * 1000;
  return { ...origin, finish, inputCut: response.headers.has("rhizome-truncated") };
}

/** Reads at most `limit` results of a job. */
export async function firstJobResults(id, query, limit) {
  const reading = new AbortController();
  const signal = AbortSignal.any([reading.signal, AbortSignal.timeout(INFER_TIMEOUT_MILLIS)]);
  const results = [];
  for await (const line of lines(await send(`v1/jobs/${encodeURIComponent(id)}/results`, { query, signal }))) {
    if (results.push(JSON.parse(line)) === limit) break;
  }
  reading.abort();
  return results;
}

async function* lines(response) {
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let unfinished = "";
  const next = () => reader.read().catch((cause) => Promise.reject(new Error(NO_ANSWER, { cause })));
  for (let chunk = await next(); !chunk.done; chunk = await next()) {
    const parts = (unfinished + chunk.value).split("\n");
    unfinished = parts.pop();
    yield* parts;
  }
}
