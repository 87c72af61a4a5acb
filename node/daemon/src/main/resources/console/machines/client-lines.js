// SPDX-License-Identifier: Apache-2.0
// The lines that point each usual client at a node. Names of models are quoted, because engines choose them.
import { exampleTensor, kindOf, MAX_EXAMPLE_ELEMENTS, smallestTensor } from "../try/inputs.js";
import { shellWord } from "../ui/format.js";

const HELLO = [{ role: "user", content: "Hello" }];
const FILES = { image: "photo.jpg", recording: "recording.wav" };
const quoted = JSON.stringify;
const lines = (...all) => all.filter(Boolean).join("\n");

/** Returns lines that set variables. Clients insist on some key, and Python and Node.js each name the CA their own way. */
function exports(variables, tls) {
  const trust = tls ? { SSL_CERT_FILE: "ca.pem", NODE_EXTRA_CA_CERTS: "ca.pem" } : {};
  return lines(
    ...Object.entries({ ...variables, ...trust }).map(
      ([name, value]) => `export ${name}=${shellWord(value || "none")}`,
    ),
  );
}

/** Returns the path of a request for the model's task, and its body: `json`, or a `file`. */
function exampleRequest({ model, task, inputs }) {
  if (task === "chat") return { path: "v1/chat/completions", json: { model, messages: HELLO } };
  if (task === "embeddings") return { path: "v1/embeddings", json: { model, input: "Hello" } };
  if (task === "ranking")
    return { path: "v1/rerank", json: { model, query: "A greeting", documents: ["Hello", "No"] } };
  const path = `v2/models/${encodeURIComponent(model)}/infer`;
  return { path, file: FILES[kindOf(inputs)], json: { inputs: inputs.map(exampleTensor) } };
}

function curl(use) {
  const { root, key, tls } = use;
  const { path, file, json } = exampleRequest(use);
  return [
    `curl ${shellWord(`${root}/${path}`)}`,
    tls && "--cacert ca.pem",
    key && `-H ${shellWord(`Authorization: Bearer ${key}`)}`,
    `-H 'Content-Type: application/${file ? "octet-stream" : "json"}'`,
    file ? `--data-binary @${file}` : `-d ${shellWord(quoted(json))}`,
  ]
    .filter(Boolean)
    .join(" \\\n  ");
}

function pythonTensor(input) {
  const { elements, value, ...tensor } = smallestTensor(input);
  return `${quoted(tensor).slice(0, -1)}, "data": [${value === false ? "False" : quoted(value)}] * ${elements}}`;
}

/** Calls a route that OpenAI's package does not know. */
function plainPython(use) {
  const { root, key } = use;
  const { path, file, json } = exampleRequest(use);
  const body = json.inputs ? `{"inputs": [${use.inputs.map(pythonTensor).join(", ")}]}` : quoted(json);
  const type = `application/${file ? "octet-stream" : "json"}`;
  const headers = { "Content-Type": type, ...(key && { Authorization: `Bearer ${key}` }) };
  return lines(
    "import json, urllib.request",
    `body = ${file ? `open(${quoted(file)}, "rb").read()` : `json.dumps(${body}).encode()`}`,
    `request = urllib.request.Request(${quoted(`${root}/${path}`)}, body, ${quoted(headers)})`,
    "print(json.load(urllib.request.urlopen(request)))",
  );
}

function openAiPython({ root, model, task, key }) {
  return lines(
    "from openai import OpenAI",
    `client = OpenAI(base_url=${quoted(`${root}/v1`)}, api_key=${quoted(key || "none")})`,
    ...(task === "chat"
      ? [
          `answer = client.chat.completions.create(model=${quoted(model)}, messages=${quoted(HELLO)})`,
          "print(answer.choices[0].message.content)",
        ]
      : [`print(client.embeddings.create(model=${quoted(model)}, input="Hello").data[0].embedding)`]),
  );
}

/** Names the clients that can call a model. */
export function clientsFor({ task, inputs }) {
  if (task === "chat") return Object.keys(CLIENTS);
  if (task === "embeddings") return ["curl", "Python", "OpenAI variables", "Ollama variables"];
  const isLarge = !task && inputs.some((input) => smallestTensor(input).elements > MAX_EXAMPLE_ELEMENTS);
  return isLarge ? ["Python"] : ["curl", "Python"];
}

/**
 * Each function takes the node's URL without a final slash, a key that may be empty, whether TLS is on, and a model with
 * its `task` or else its `inputs`.
 */
export const CLIENTS = {
  curl,
  Python: (use) =>
    lines(
      use.tls && 'import os; os.environ["SSL_CERT_FILE"] = "ca.pem"',
      use.task === "chat" || use.task === "embeddings" ? openAiPython(use) : plainPython(use),
    ),
  "OpenAI variables": ({ root, key, tls }) => exports({ OPENAI_BASE_URL: `${root}/v1`, OPENAI_API_KEY: key }, tls),
  "Anthropic variables": ({ root, key, tls }) => exports({ ANTHROPIC_BASE_URL: root, ANTHROPIC_API_KEY: key }, tls),
  "Ollama variables": ({ root, key, tls }) => exports({ OLLAMA_HOST: root, ...(key && { OLLAMA_API_KEY: key }) }, tls),
  "Open WebUI": ({ root, key, tls }) =>
    lines(exports({ OPENAI_API_BASE_URL: `${root}/v1`, OPENAI_API_KEY: key }, tls), "open-webui serve"),
  aider: ({ root, model, key, tls }) =>
    lines(
      exports({ OPENAI_API_BASE: `${root}/v1`, OPENAI_API_KEY: key }, tls),
      `aider --model ${shellWord(`openai/${model}`)}`,
    ),
};
