// SPDX-License-Identifier: Apache-2.0
// The calls that change the mesh, signed with the operator's key.
import { currentKeys } from "../keys/store.js";
import { fromHex, toBase32, toHex } from "./bytes.js";
import { fetchJson, proofHeaders, read } from "./client.js";
import { proposalBytes } from "./signed-bytes.js";

const METHODS = { load: "rhizome.v1.AdminService/LoadModel", unload: "rhizome.v1.AdminService/UnloadModel" };
const LOAD_TIMEOUT_MILLIS = 3_600_000;

/** Runs the action "load" or "unload" on any node of the mesh. */
export async function controlModel(action, nodeId, { name, version }) {
  const challenge = await read("admin/v1/challenge", { query: { node: nodeId } });
  const challenger = toBase32(fromHex(challenge.node_id));
  if (challenger !== nodeId)
    throw new Error(`The challenge is from node ${challenger}, not ${nodeId}. Nothing was signed.`);
  const json = { name, version };
  const headers = await proofHeaders(currentKeys().operator, METHODS[action], challenge, json);
  return fetchJson(`admin/v1/nodes/${nodeId}/${action}`, {
    json,
    headers,
    signal: AbortSignal.timeout(LOAD_TIMEOUT_MILLIS),
  });
}

export const newProposalId = () => toHex(crypto.getRandomValues(new Uint8Array(16)));

/** Commits a plan and returns the new policy version. A retry with the same id commits at most once. */
export async function propose(id, { mesh, basis, changes }) {
  const { operator } = currentKeys();
  const proposal = {
    id,
    mesh,
    basis,
    changes: changes.map(({ kind, name, expected, body }) => ({ kind, name, expected, body })),
  };
  const json = { ...proposal, operator: operator.id, signature: await operator.sign(proposalBytes(proposal)) };
  return (await fetchJson("admin/v1/policy/proposals", { json })).version;
}
