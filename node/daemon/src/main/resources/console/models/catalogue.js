// SPDX-License-Identifier: Apache-2.0
// Joins the copies that nodes hold with placement and rollouts, into one entry for each model.
import { toHex, utf8 } from "../api/bytes.js";
import { compareText, sum } from "../ui/format.js";

// EngineResidency starts the manifest id of an attached engine's model with these bytes.
const ENGINE_MARK = toHex(utf8("engine\0\0"));

export const isAttached = ({ manifest_id }) => manifest_id.includes(ENGINE_MARK);

/** The node's words for the states of copies and models, by their need of attention. */
const STATES = [
  { tone: "muted", texts: ["stored", "not loaded"] },
  { tone: "good", texts: ["idle", "ready"] },
  { tone: "warn", texts: ["paused", "short of copies"] },
  { tone: "bad", texts: ["engine unavailable", "away", "down"] },
];

const rankOf = (text) => STATES.findIndex(({ texts }) => texts.includes(text));
export const toneOf = (text) => STATES[rankOf(text)]?.tone ?? "muted";

export const requestRate = (replica) => replica.traffic?.requests_per_second ?? 0;
export const isReady = ({ shown_state }) => shown_state === "ready";

function replicasOn(node, placed) {
  return node.info.models.map((model) => {
    const same = ({ name, version }) => name === model.name && version === model.version;
    const copy = placed
      .get(model.name)
      ?.find(same)
      ?.copies.find((each) => each.node === node.name);
    return { ...model, id: node.id, node, copy, traffic: node.report?.models.find(same) };
  });
}

export function catalogueOf({ nodes, summaries }, placement, rollouts = []) {
  const placed = Map.groupBy(placement?.models ?? [], ({ name }) => name);
  const all = nodes
    .flatMap((node) => replicasOn(node, placed))
    .sort((a, b) => compareText(a.name, b.name) || b.version - a.version);
  return [...Map.groupBy(all, ({ name }) => name)].map(([name, replicas]) => {
    const targets = placed.get(name) ?? [];
    const rollout = rollouts.find(({ model }) => model === name);
    const summary = summaries.get(name);
    const wanted = targets.length ? targets.map(({ version }) => version) : [summary.current_version];
    const counted = replicas.filter(
      (each) => isReady(each) && (isAttached(each) || wanted.includes(each.version)) && !each.copy?.not_counted,
    );
    const text = summary.state;
    return {
      ...summary,
      id: name,
      replicas,
      targets,
      rollout,
      state: { text, tone: toneOf(text), rank: rankOf(text) },
      placements: [...new Set(targets.flatMap((target) => target.placements))],
      minimum: targets.length ? sum(targets, ({ minimum }) => minimum) : undefined,
      ready: counted.length,
      pinned: replicas.filter(({ copy }) => copy?.pinned).length,
      rate: sum(replicas, requestRate),
    };
  });
}
