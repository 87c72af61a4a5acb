// SPDX-License-Identifier: Apache-2.0
// What engines say about their models, for the list of all models. Gossip carries only names and states.
import { read } from "../api/client.js";
import { columnOf, sizeOf, speedOf } from "../machines/engine-models.js";
import { SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { isAttached } from "./catalogue.js";

/** Each machine is asked on its own, so a fleet shows the facts of only some. */
const MAX_ASKED = 12;

async function readModels(id) {
  const { engines } = await read(`admin/v1/nodes/${id}/engines`).catch(() => ({ engines: [] }));
  return engines.flatMap(({ models }) => models);
}

/** Returns a map from a model's name in the mesh to its copies in engines. */
export function useEngineFacts(nodes) {
  const ids = nodes
    .filter(({ up, info }) => up && info.models.some(isAttached))
    .slice(0, MAX_ASKED)
    .map(({ id }) => id);
  const { data } = usePoll(() => Promise.all(ids.map(readModels)), ids, SLOW_POLL_MILLIS);
  return Map.groupBy(data?.flat() ?? [], ({ name }) => name);
}

const distinct = (textOf) => (model) => [...new Set(model.facts.map(textOf).filter(Boolean))].join(", ");

/** The columns for which some of the models have facts. */
export const factColumns = (models) => [
  ...columnOf(models, "Size", distinct(sizeOf)),
  ...columnOf(
    models,
    "Quantization",
    distinct(({ quantization }) => quantization),
  ),
  ...columnOf(models, "Best tokens/s", ({ facts }) =>
    speedOf({ tokens_per_second: Math.max(0, ...facts.map((fact) => fact.tokens_per_second ?? 0)) }),
  ),
];
