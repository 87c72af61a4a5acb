// SPDX-License-Identifier: Apache-2.0
// The calls that change the mesh, signed for the operator.
import { currentKeys } from "../keys/store.js";
import { fromHex, toBase32, toHex } from "./bytes.js";
import { fetchJson, proofHeaders, read } from "./client.js";
import { proposalBytes } from "./signed-bytes.js";

const METHODS = {
  load: "rhizome.v1.AdminService/LoadModel",
  unload: "rhizome.v1.AdminService/UnloadModel",
  remove: "rhizome.v1.AdminService/RemoveModel",
  pause: "rhizome.v1.AdminService/PauseNode",
  attach: "rhizome.v1.EngineService/AttachEngine",
  detach: "rhizome.v1.EngineService/DetachEngine",
  backlogs: "rhizome.v1.PipelineService/ListBacklogs",
  discard: "rhizome.v1.PipelineService/DiscardBacklogs",
};
const LOAD_TIMEOUT_MILLIS = 3_600_000;
const COMMAND_TIMEOUT_MILLIS = 60_000;

/** Runs one of the METHODS on any node of the mesh. */
export async function command(action, nodeId, json) {
  const challenge = await read("admin/v1/challenge", { query: { node: nodeId } });
  const challenger = toBase32(fromHex(challenge.node_id));
  if (challenger !== nodeId)
    throw new Error(`The challenge is from node ${challenger}, not ${nodeId}. Nothing was signed.`);
  const headers = await proofHeaders(currentKeys().operator, METHODS[action], challenge, json);
  const signal = AbortSignal.timeout(action === "load" ? LOAD_TIMEOUT_MILLIS : COMMAND_TIMEOUT_MILLIS);
  return fetchJson(`admin/v1/nodes/${nodeId}/${action}`, { json, headers, signal });
}

export const randomHex = (bytes) => toHex(crypto.getRandomValues(new Uint8Array(bytes)));
export const newProposalId = () => randomHex(16);

/** Returns the signed proposal that commits a plan. */
export async function signPlan(id, { mesh, basis, changes }, operator = currentKeys().operator) {
  const proposal = {
    id,
    mesh,
    basis,
    changes: changes.map(({ kind, name, expected, body }) => ({ kind, name, expected, body })),
  };
  return { ...proposal, operator: operator.id, signature: await operator.sign(proposalBytes(proposal)) };
}

/**
 * Commits a plan and returns the new policy version. A retry with the same id commits at most once. The plan's
 * `overrides` are the fields `force` and `replace_vectors`.
 */
export async function propose(id, plan, operator = currentKeys().operator) {
  const signal = AbortSignal.timeout(COMMAND_TIMEOUT_MILLIS);
  const json = { ...(await signPlan(id, plan, operator)), ...plan.overrides };
  return (await fetchJson("admin/v1/policy/proposals", { json, signal })).version;
}
