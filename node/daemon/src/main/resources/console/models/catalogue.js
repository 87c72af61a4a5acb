// SPDX-License-Identifier: Apache-2.0
// Joins the copies that nodes hold with placement and rollouts, into one entry for each model.
import { compareText, sum } from "../ui/format.js";

export const requestRate = (replica) => replica.traffic?.requests_per_second ?? 0;
export const isReady = ({ node, state }) => node.up && state === "READY";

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

/** Returns the versions that get the requests which name none. A Model document can split them between several. */
function currentVersions(replicas, targets, rollout) {
  if (rollout) return [rollout.phase === "COMPLETED" ? rollout.to_version : rollout.from_version];
  if (targets.length) return targets.map(({ version }) => version);
  const loaded = [...Map.groupBy(replicas.filter(isReady), ({ version }) => version)];
  const current = loaded.find(([, own], i) => loaded.slice(i + 1).every(([, older]) => 2 * own.length > older.length));
  return current ? [current[0]] : [];
}

/** The rank orders models by their need of attention. */
function stateOf(replicas, targets) {
  if (!replicas.some(({ node }) => node.up)) return { text: "down", tone: "bad", rank: 3 };
  if (targets.some(({ missing }) => missing > 0)) return { text: "short of copies", tone: "warn", rank: 2 };
  return replicas.some(isReady)
    ? { text: "ready", tone: "good", rank: 1 }
    : { text: "not loaded", tone: "muted", rank: 0 };
}

export function catalogueOf(nodes, placement, rollouts = []) {
  const placed = Map.groupBy(placement?.models ?? [], ({ name }) => name);
  const all = nodes
    .flatMap((node) => replicasOn(node, placed))
    .sort((a, b) => compareText(a.name, b.name) || b.version - a.version);
  return [...Map.groupBy(all, ({ name }) => name)].map(([name, replicas]) => {
    const targets = placed.get(name) ?? [];
    const rollout = rollouts.find(({ model }) => model === name);
    const current = currentVersions(replicas, targets, rollout);
    const counted = replicas.filter(
      (each) => isReady(each) && current.includes(each.version) && !each.copy?.not_counted,
    );
    return {
      id: name,
      name,
      replicas,
      targets,
      rollout,
      current,
      state: stateOf(replicas, targets),
      placements: [...new Set(targets.flatMap((target) => target.placements))],
      minimum: targets.length ? sum(targets, ({ minimum }) => minimum) : undefined,
      ready: counted.length,
      pinned: replicas.filter(({ copy }) => copy?.pinned).length,
      rate: sum(replicas, requestRate),
    };
  });
}
