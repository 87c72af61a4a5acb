// SPDX-License-Identifier: Apache-2.0
// Sends authenticated requests to the node that served the page.
import { currentKeys } from "../keys/store.js";
import { withQuery } from "../ui/route.js";
import { proofBytes } from "./signed-bytes.js";

const TIMEOUT_MILLIS = 10_000;

/** The node waits 50 s for history that crosses a thin link, and then answers with what it has. */
const PATIENT_MILLIS = 60_000;

export const NO_ANSWER = "The node does not answer. Check the connection, or open another node's console.";

class ApiError extends Error {
  /** `status` is the HTTP status, or 0 if there was no response. */
  constructor(status, message) {
    super(message);
    this.status = status;
    this.needsKey = status === 401 || status === 403;
  }
}

/** Returns the response to a GET, or to a POST of `body` or `json`. Throws an ApiError unless it succeeded. */
export async function send(
  path,
  { json, body = JSON.stringify(json), headers, signal = AbortSignal.timeout(TIMEOUT_MILLIS) } = {},
) {
  const response = await fetch(path, {
    method: body === undefined ? "GET" : "POST",
    headers: { ...(json && { "Content-Type": "application/json" }), ...headers },
    cache: "no-store",
    body,
    signal,
  }).catch(() => {
    throw new ApiError(0, NO_ANSWER);
  });
  if (response.ok) return response;
  if (response.status === 401 && Object.keys(headers ?? {}).length === 0) {
    throw new ApiError(401, "This needs a sign-in or an API key.");
  }
  const { error } = await response.json().catch(() => ({}));
  throw new ApiError(response.status, error?.message ?? error ?? `The request failed with HTTP ${response.status}.`);
}

/** Reads a response's JSON. If the node dies within it, the browser would only say "network error". */
export const jsonOf = (response) =>
  response.json().catch((error) => Promise.reject(error instanceof SyntaxError ? error : new ApiError(0, NO_ANSWER)));

export const fetchJson = async (path, options) => jsonOf(await send(path, options));

export const bearer = (key) => (key ? { Authorization: `Bearer ${key}` } : {});

/** Returns the headers that prove one call with the operator's key. */
export async function proofHeaders(operator, method, challenge, request) {
  return {
    "Rhizome-Operator": operator.id,
    "Rhizome-Nonce": challenge.nonce,
    "Rhizome-Signature": await operator.sign(await proofBytes({ ...challenge, method, request })),
  };
}

/** Sends a request with the operator's proof or, without `operator`, with the API key if there is one. */
export async function sendAs({ operator, key }, path, options = {}) {
  const url = withQuery(path, options.query);
  if (!operator) return send(url, { ...options, headers: bearer(key) });
  const method = `${(options.json ?? options.body) ? "POST" : "GET"} /${path}`;
  const attempt = async () =>
    send(url, { ...options, headers: await proofHeaders(operator, method, await fetchJson("admin/v1/challenge")) });
  // A node that restarts refuses the nonces that it issued before.
  return attempt().catch((error) => (error.status === 401 ? attempt() : Promise.reject(error)));
}

/**
 * Calls an admin route whose proof covers only its path, as the operator or else as a viewer.
 * @param {string} path
 * @param {{query?: object, json?: object, signal?: AbortSignal, keys?: {operator?: object, viewer?: string}}} options
 */
export async function read(path, { query, json, signal, keys = currentKeys() } = {}) {
  return jsonOf(await sendAs({ operator: keys.operator, key: keys.viewer }, path, { query, json, signal }));
}

/** Reads a route for which the node asks other sites, which may be silent or behind a thin link. */
export const readPatiently = (path, query) => read(path, { query, signal: AbortSignal.timeout(PATIENT_MILLIS) });
