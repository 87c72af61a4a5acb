// SPDX-License-Identifier: Apache-2.0
// Places nodes on a plane so that distance follows latency. All functions are deterministic.
//
// Nodes form one group per site; in a mesh with a single site, each node is a group. Stress minimisation places the
// groups on a square-root scale, which keeps both a LAN and an ocean readable. The result is rotated and scaled to fill
// the canvas, and overlapping groups are pushed apart.
import { sum } from "../ui/format.js";
import { rttBetween } from "./snapshot.js";

const ITERATIONS = 60;
const STARTS = 8;
const MAX_GROUPS_WITH_RESTARTS = 30;
const ROTATIONS = 24;
const SAMPLED_NODES = 6;
const MAX_RING_NODES = 6;
const MAX_PITCH = 80;
const MARGIN = 24;
const SITE_GAP = 70;
const GOLDEN_ANGLE = Math.PI * (3 - Math.sqrt(5));

const polar = (radius, angle) => ({ x: radius * Math.cos(angle), y: radius * Math.sin(angle) });
const length = ({ a, b }) => Math.sqrt((b.x - a.x) ** 2 + (b.y - a.y) ** 2);
const leastLength = ({ a, b }) => a.radius + b.radius + (a.site ? SITE_GAP : 0);
const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];

/**
 * Returns the groups, their pairs with round trips, the circle of each node id, the distance between neighbouring
 * nodes (`pitch`), and the bounds. Passing the previous result for these nodes keeps the orientation.
 */
export function layOut(nodes, canvas, previous) {
  const pitch = Math.min(MAX_PITCH, 0.42 * Math.sqrt((canvas.width * canvas.height) / nodes.length));
  const groups = groupNodes(nodes, pitch);
  const pairs = groups.flatMap((a, i) => groups.slice(i + 1).map((b) => ({ a, b, rttMicros: groupRtt(a, b) })));
  const start = previous?.start ?? bestStart(groups, pairs);
  minimiseStress(groups, pairs, start);
  const angle = fit(groups, pairs, canvas, previous?.angle);
  separate(pairs);
  const radius = Math.min(15, pitch * 0.28);
  const lift = pitch / 10; // Leaves room for the labels below the nodes.
  const marks = new Map(
    groups.flatMap((group) =>
      group.offsets.map(({ x, y }, i) => [
        group.members[i].id,
        { x: group.x + x, y: group.y + y - lift, radius, group },
      ]),
    ),
  );
  return { groups, pairs, marks, pitch, start, angle, bounds: boundsOf(groups, (group) => group.radius + MARGIN) };
}

function groupNodes(nodes, pitch) {
  const sites = Map.groupBy(nodes, (node) => node.site || "no site");
  const entries = sites.size > 1 ? [...sites] : nodes.map((node) => [null, [node]]);
  return entries.map(([site, members]) => {
    const offsets = members.map((_, index) => offsetInGroup(index, members.length, pitch));
    const radius = Math.hypot(offsets.at(-1).x, offsets.at(-1).y) + pitch * (site ? 0.62 : 0.5);
    return { site, members, offsets, radius, x: 0, y: 0 };
  });
}

/** Arranges a few nodes on a ring, and more on a sunflower spiral. */
function offsetInGroup(index, size, pitch) {
  if (size === 1) return { x: 0, y: 0 };
  if (size > MAX_RING_NODES) return polar(0.62 * pitch * Math.sqrt(index + 0.5), index * GOLDEN_ANGLE);
  return polar(pitch / 2 / Math.sin(Math.PI / size), (Math.PI * (2 * index - 1)) / size - Math.PI / 2);
}

function groupRtt(a, b) {
  const sample = (group) => group.members.filter((node) => node.up).slice(0, SAMPLED_NODES);
  const rtts = sample(a).flatMap((from) => sample(b).map((to) => rttBetween(from, to)));
  return median(rtts.filter((micros) => micros >= 0)) ?? -1;
}

/** Moves two groups a share of the way to the given distance. */
function relax(a, b, distance, share) {
  const dx = b.x - a.x || 1e-6;
  const dy = b.y - a.y;
  const step = (share / 2) * (1 - distance / Math.sqrt(dx * dx + dy * dy));
  a.x += dx * step;
  a.y += dy * step;
  b.x -= dx * step;
  b.y -= dy * step;
}

/** Tries several starting positions, because a single one may end in a local minimum. */
function bestStart(groups, pairs) {
  if (groups.length > MAX_GROUPS_WITH_RESTARTS) return 0;
  const stresses = Array.from({ length: STARTS }, (_, start) => minimiseStress(groups, pairs, start));
  return stresses.indexOf(Math.min(...stresses));
}

/** Places the groups, and returns the remaining squared error of their distances. */
function minimiseStress(groups, pairs, start) {
  groups.forEach((group, i) => Object.assign(group, polar(Math.sqrt(i + 1), i * (GOLDEN_ANGLE + start * i))));
  const typical = median(pairs.map((pair) => pair.rttMicros).filter((micros) => micros >= 0)) ?? 0;
  const distances = pairs.map(({ rttMicros }) => Math.sqrt(1 + (rttMicros < 0 ? typical : rttMicros) / 1000));
  for (let i = 0; i < ITERATIONS; i++) {
    const share = 0.93 ** i;
    pairs.forEach(({ a, b }, index) => relax(a, b, distances[index], share));
  }
  return sum(pairs, (pair, index) => (length(pair) - distances[index]) ** 2);
}

function separate(pairs) {
  for (let i = 0; i < ITERATIONS; i++) {
    for (const pair of pairs) {
      if (length(pair) < leastLength(pair)) relax(pair.a, pair.b, leastLength(pair), 1);
    }
  }
}

/** Applies the rotation that allows the largest scale, and returns its angle. */
function fit(groups, pairs, canvas, fixedAngle) {
  const border = 2 * (MARGIN + median(groups.map((group) => group.radius)));
  const angles =
    fixedAngle === undefined ? Array.from({ length: ROTATIONS }, (_, i) => (Math.PI * i) / ROTATIONS) : [fixedAngle];
  const options = angles.map((angle) => {
    const points = groups.map(({ x, y }) => polar(Math.hypot(x, y), Math.atan2(y, x) + angle));
    const { width, height } = boundsOf(points, () => 0.01);
    return {
      angle,
      points,
      scale: Math.max(1, Math.min((canvas.width - border) / width, (canvas.height - border) / height)),
    };
  });
  const { angle, points, ...best } = options.reduce((a, b) => (b.scale > a.scale ? b : a));
  // If most groups overlapped, pushing them apart would destroy the shape. The map then exceeds the canvas instead.
  const scale = Math.max(best.scale, 1.2 * (median(pairs.map((pair) => leastLength(pair) / length(pair))) ?? 0));
  groups.forEach((group, i) => Object.assign(group, { x: points[i].x * scale, y: points[i].y * scale }));
  return angle;
}

/** Returns the centre and size of the box around some circles. */
function boundsOf(circles, radiusOf) {
  const [[x, width], [y, height]] = ["x", "y"].map((axis) => {
    const low = Math.min(...circles.map((circle) => circle[axis] - radiusOf(circle)));
    const high = Math.max(...circles.map((circle) => circle[axis] + radiusOf(circle)));
    return [(low + high) / 2, high - low];
  });
  return { x, y, width, height };
}
