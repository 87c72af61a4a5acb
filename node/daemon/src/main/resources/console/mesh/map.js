// SPDX-License-Identifier: Apache-2.0
// Draws the map: sites, round trips between them, traffic and nodes.
import { latency, percent, sum } from "../ui/format.js";
import { html, useLayoutEffect, useMemo, useRef, useState } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { layOut } from "./layout.js";
import { LostAttempts, RoundTrips, Traffic, Ways } from "./links.js";

const MAX_NODES = 300;
const MIN_NAMED_PITCH = 46;
const MIN_DETAILED_PITCH = 76;
const MAX_LABEL_CHARACTERS = 13;
const RELAYOUT_MILLIS = 10_000;

const shorten = (name) => (name.length > MAX_LABEL_CHARACTERS ? `${name.slice(0, 6)}…${name.slice(-6)}` : name);

export function MeshMap({ nodes, sites, siteReports, selected }) {
  const frame = useRef();
  const [canvas, setCanvas] = useState();
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) => setCanvas(entry.contentRect));
    observer.observe(frame.current);
    return () => observer.disconnect();
  }, []);
  return html`
    <div class="map" ref=${frame}>
      ${
        canvas &&
        nodes.length > 0 &&
        html`
          <${Drawing}
            nodes=${nodes.slice(0, MAX_NODES)}
            sites=${sites}
            siteReports=${siteReports}
            canvas=${canvas}
            selected=${selected}
          />
        `
      }
      ${
        nodes.length === 0 &&
        html`
          <p class="empty">No node matches the filter.</p>
        `
      }
    </div>
    <p class="legend">
      <span>
        <i class="dot" />
        health
      </span>
      <span>
        <i class="ring" />
        load
      </span>
      <span>
        <i class="dashes" />
        requests
      </span>
      <span>
        <i class="line" />
        round trip
      </span>
      <span>
        <i class="line way" />
        path through relays
      </span>
      <span>
        <i class="dashes lost" />
        lost attempts
      </span>
      ${
        nodes.length > MAX_NODES &&
        html`
          <b>Showing ${MAX_NODES} of ${nodes.length} nodes. Filter to see others.</b>
        `
      }
    </p>
  `;
}

/** Lays out rarely and keeps the orientation, so that jitter does not move nodes under the pointer. */
function useLayout(nodes, canvas) {
  const members = nodes.map((node) => node.id + node.site).join();
  const previous = useMemo(() => ({}), [members, canvas]);
  const period = Math.floor(performance.now() / RELAYOUT_MILLIS);
  const layout = useMemo(() => layOut(nodes, canvas, previous.layout), [previous, period]);
  previous.layout = layout;
  return layout;
}

function Drawing({ nodes, sites, siteReports, canvas, selected }) {
  const layout = useLayout(nodes, canvas);
  const { groups, marks, pitch, bounds } = layout;
  const width = Math.max(bounds.width, canvas.width);
  const height = Math.max(bounds.height, canvas.height);
  const mark = (node) => html`
    <${NodeMark} key=${node.id} node=${node} mark=${marks.get(node.id)} pitch=${pitch} selected=${node === selected} />
  `;
  return html`
    <svg
      viewBox="${bounds.x - width / 2} ${bounds.y - height / 2} ${width} ${height}"
      role="group"
      aria-label="Map of nodes by latency"
    >
      <${RoundTrips} layout=${layout} />
      ${groups.map(
        (group) =>
          group.site &&
          html`
            <${Site}
              ...${group}
              groups=${groups}
              away=${sites.some(({ site, state }) => site === group.members[0].site && state === "away")}
            />
          `,
      )}
      <${Ways} nodes=${nodes} layout=${layout} selected=${selected} />
      <${Traffic} nodes=${nodes} layout=${layout} selected=${selected} />
      <${LostAttempts} siteReports=${siteReports} layout=${layout} />
      ${nodes.map(mark)}
    </svg>
  `;
}

function Site({ site, x, y, radius, groups, away }) {
  // The name goes on the side away from nearby sites, where fewer lines arrive.
  const nameBelow = sum(groups, (other) => (y - other.y) / (1 + Math.hypot(x - other.x, y - other.y) ** 2)) > 0;
  return html`
    <circle class="site ${away ? "away" : ""}" cx=${x} cy=${y} r=${radius} />
    <text class="site-name" x=${x} y=${y + (radius + 13) * (nameBelow ? 1 : -1)}>${site}${away && " · away"}</text>
  `;
}

function NodeMark({ node, mark: { x, y, radius }, pitch, selected }) {
  const { name, health, load } = node;
  const time = node.report ? latency(node.responseMicros) : health.text;
  return html`
    <a
      class="node ${selected ? "selected" : ""}"
      href=${link("mesh", { node: !selected && node.id })}
      transform="translate(${x} ${y})"
    >
      <title>${name}: ${health.text}, load ${percent(load)}</title>
      <circle class="halo" r=${radius + 6} />
      <circle class="capacity" r=${radius} />
      <circle class="load ${load >= 0.85 ? "warn" : ""}" r=${radius} pathLength="1" stroke-dasharray="${load} 1" />
      <circle class="health ${health.tone}" r=${radius * 0.56} />
      ${
        health.symbol &&
        html`
          <text class="symbol">${health.symbol}</text>
        `
      }
      ${
        (pitch >= MIN_NAMED_PITCH || selected) &&
        html`
          <text y=${radius + 13}>${shorten(name)}</text>
        `
      }
      ${
        pitch >= MIN_DETAILED_PITCH &&
        html`
          <text class="minor" y=${radius + 26}>${time}${node.gpus.length > 0 && " · GPU"}</text>
        `
      }
    </a>
  `;
}
