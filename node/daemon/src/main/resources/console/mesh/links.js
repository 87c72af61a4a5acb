// SPDX-License-Identifier: Apache-2.0
// Draws the lines of the map: round trips and traffic. Both run between circles, which are nodes or sites.
import { latency, rate, sum } from "../ui/format.js";
import { html } from "../ui/preact.js";

const MAX_FLOWS = 40;
const MAX_LABELLED_FLOWS = 8;
const MAX_GROUPS_WITH_ROUND_TRIPS = 12;
const MIN_LABELLED_LENGTH = 50;

const distance = (a, b) => Math.hypot(b.x - a.x, b.y - a.y);

/** Returns the point just outside a circle that faces the target. */
function rim(circle, target) {
  const share = (circle.radius + 4) / (distance(circle, target) || 1);
  return { x: circle.x + (target.x - circle.x) * share, y: circle.y + (target.y - circle.y) * share };
}

/** Returns the point at `offset` to the left of the middle between two points. */
function beside(a, b, offset) {
  const share = offset / (distance(a, b) || 1);
  return { x: (a.x + b.x) / 2 + (b.y - a.y) * share, y: (a.y + b.y) / 2 - (b.x - a.x) * share };
}

/** Connects each group to its two nearest neighbours. */
export function RoundTrips({ layout: { groups, pairs } }) {
  if (groups.length > MAX_GROUPS_WITH_ROUND_TRIPS) return null;
  const known = pairs.filter((pair) => pair.rttMicros >= 0).sort((p, q) => p.rttMicros - q.rttMicros);
  const nearest = new Set(
    groups.flatMap((group) => known.filter(({ a, b }) => a === group || b === group).slice(0, 2)),
  );
  return [...nearest].map(({ a, b, rttMicros }) => {
    const [from, to] = [rim(a, b), rim(b, a)];
    if (distance(from, to) < MIN_LABELLED_LENGTH) return null;
    return html`
      <path class="distance" d="M${from.x} ${from.y} ${to.x} ${to.y}" />
      <text class="minor" ...${beside(from, to, 0)}>${latency(rttMicros)}</text>
    `;
  });
}

/** Draws the links that this node's calls cross to reach relayed peers, and stresses the way to the selected one. */
export function Ways({ nodes, layout: { marks }, selected }) {
  const self = nodes.find(({ info }) => info.self);
  const linksTo = (node) => {
    const relays = node?.info.way ?? [];
    const stops = relays.length > 0 ? [self?.id, ...relays, node.id] : [];
    return stops.slice(1).map((id, i) => [`${stops[i]} ${id}`, [marks.get(stops[i]), marks.get(id)]]);
  };
  const stressed = new Map(linksTo(selected));
  return [...new Map(nodes.flatMap(linksTo))].map(([key, [from, to]]) => {
    if (!from || !to) return null;
    return html`
      <path class="way ${stressed.has(key) ? "stressed" : ""}" d=${arc(from, to, -1 / 12).curve} />
    `;
  });
}

/** Sums the links between each two sites. Links within a site, and those of the selected node, stay single. */
function bundleLinks(nodes, marks, selected) {
  const links = nodes.flatMap(({ id, links }) =>
    links
      .filter(({ peer, requests_per_second }) => requests_per_second > 0 && peer !== id && marks.has(peer))
      .map(({ peer, requests_per_second }) => {
        const [from, to] = [marks.get(id), marks.get(peer)];
        const focused = [id, peer].includes(selected?.id);
        const bundled = !focused && from.group.site !== to.group.site;
        const ends = bundled
          ? { key: `${from.group.site}\n${to.group.site}`, from: from.group, to: to.group }
          : { key: id + peer, from, to };
        return { ...ends, perSecond: requests_per_second, dimmed: Boolean(selected) && !focused };
      }),
  );
  const bundles = [...Map.groupBy(links, ({ key }) => key).values()];
  return bundles.map((bundle) => ({ ...bundle[0], perSecond: sum(bundle, ({ perSecond }) => perSecond) }));
}

const Arrowhead = ({ id }) => html`
  <marker
    id=${id}
    viewBox="0 0 8 8"
    refX="6"
    refY="4"
    markerWidth="11"
    markerHeight="11"
    markerUnits="userSpaceOnUse"
    orient="auto"
  >
    <path d="M0 0 8 4 0 8Z" />
  </marker>
`;

export function Traffic({ nodes, layout, selected }) {
  const flows = bundleLinks(nodes, layout.marks, selected).sort(
    (a, b) => a.dimmed - b.dimmed || b.perSecond - a.perSecond,
  );
  return html`
    <${Arrowhead} id="arrow" />
    <${Arrowhead} id="lost-arrow" />
    ${flows.slice(0, MAX_FLOWS).map(
      (flow, rank) => html`
        <${Flow} ...${flow} labelled=${rank < MAX_LABELLED_FLOWS && !flow.dimmed} />
      `,
    )}
  `;
}

/** Returns a curve that bends to the left by a share of its length, so that the two directions of a link do not overlap. */
function arc(from, to, bending) {
  const bend = beside(rim(from, to), rim(to, from), distance(from, to) * bending);
  const [start, end] = [rim(from, bend), rim(to, bend)];
  const length = distance(start, end);
  const curve = `M${start.x} ${start.y} Q${bend.x} ${bend.y} ${end.x} ${end.y}`;
  return { curve, length, labelAt: beside(start, end, (length * bending) / 2 + 20) };
}

function Flow({ from, to, perSecond, dimmed, labelled }) {
  const { curve, length, labelAt } = arc(from, to, 1 / 6);
  return html`
    <g class="flow ${dimmed ? "dimmed" : ""}" stroke-width=${Math.min(5, 1.2 + 1.2 * Math.log10(1 + perSecond))}>
      <title>${rate(perSecond)}</title>
      <path class="trail" d=${curve} marker-end="url(#arrow)" />
      <path class="pulses" d=${curve} />
      ${
        labelled &&
        length > MIN_LABELLED_LENGTH &&
        html`
          <text ...${labelAt}>${rate(perSecond)}</text>
        `
      }
    </g>
  `;
}

/** Draws the attempts between sites that got no answer in the last two minutes. */
export function LostAttempts({ siteReports, layout: { groups } }) {
  const circles = new Map(groups.map((group) => [group.site, group]));
  const links = siteReports.flatMap(({ site, links }) => links.map((each) => ({ ...each, from: each.from || site })));
  const lossy = links.filter(
    ({ from, to, failed }) => failed > 0 && from !== to && circles.has(from) && circles.has(to),
  );
  return lossy
    .sort((a, b) => b.failed - a.failed)
    .slice(0, MAX_FLOWS)
    .map(({ from, to, failed, attempts }, rank) => {
      const { curve, labelAt } = arc(circles.get(from), circles.get(to), 0.6);
      return html`
        <g class="flow lost" stroke-width="2">
          <title>${from} to ${to}: ${failed} of ${attempts} attempts were lost in the last two minutes</title>
          <path d=${curve} marker-end="url(#lost-arrow)" />
          ${
            rank < MAX_LABELLED_FLOWS &&
            html`
              <text ...${labelAt}>${failed} of ${attempts} lost</text>
            `
          }
        </g>
      `;
    });
}
