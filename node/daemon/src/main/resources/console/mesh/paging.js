// SPDX-License-Identifier: Apache-2.0
// Reads as much of the mesh as the current view needs. A fleet is read a page at a time.
import { useLayoutEffect, useState } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "../ui/requests.js";

export const PAGE_NODES = 50;

/** A mesh with more nodes or sites than the latency map can show is a fleet. */
const MAX_NODES = 300;
const MAX_SITES = 40;

/** These views join the models of all nodes, which takes megabytes in a fleet. */
const WITH_ALL_NODES = ["machines", "models", "why"];
const ALL_NODES = 1_000_000;
const ALL_NODES_POLL_MILLIS = 60_000;

export const isFleet = ({ sites }) =>
  sites.length > MAX_SITES || sites.reduce((all, { nodes }) => all + nodes, 0) > MAX_NODES;

export const pageOf = ({ page }) => Math.max(1, Math.floor(Number(page)) || 1);

function fleetQuery(view, parameters) {
  if (WITH_ALL_NODES.includes(view)) return { limit: ALL_NODES, model_summaries: true };
  if (view !== "mesh") return { limit: 1 };
  const { filter, node } = parameters;
  return { limit: PAGE_NODES, offset: (pageOf(parameters) - 1) * PAGE_NODES, filter, focus: node };
}

/** Polls `load`, which takes the query for admin/v1/mesh. */
export function useMesh(load, view, parameters) {
  const [fleet, setFleet] = useState(false);
  const query = fleet ? fleetQuery(view, parameters) : null;
  const period = query?.limit === ALL_NODES ? ALL_NODES_POLL_MILLIS : MEDIUM_POLL_MILLIS;
  // The selection in a small mesh is no part of the poll's subject, so that a click does not clear the map.
  const [selection] = useState({});
  selection.focus = parameters.node;
  const whole = { limit: MAX_NODES, model_summaries: true };
  const poll = usePoll(() => load(query ?? { ...whole, ...selection }), query, fleet ? period : undefined);
  useLayoutEffect(() => {
    if (poll.data) setFleet(isFleet(poll.data));
  }, [poll.data]);
  return poll;
}
