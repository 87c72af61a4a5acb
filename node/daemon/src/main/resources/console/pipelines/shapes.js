// SPDX-License-Identifier: Apache-2.0
// Draws the zones, lines and masks of a pipeline over its frame, and takes the clicks or keys that draw a new one.
import { html, useLayoutEffect, useRef, useState } from "../ui/preact.js";

/** The fields of `spec.objects` that hold shapes, with the name of one and its least number of points. */
export const SHAPES = {
  zones: { noun: "zone", points: 3 },
  lines: { noun: "line", points: 2 },
  masks: { noun: "mask", points: 3 },
};

/** A click this close to the frame's edge lands on it. */
const SNAP = 0.02;

/** The directions of the arrow keys, and the share of the frame by which one moves the cursor, or with Shift. */
const ARROWS = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] };
const STEP = 0.05;
const FINE_STEP = 0.005;

const snap = (fraction) => (fraction < SNAP ? 0 : fraction > 1 - SNAP ? 1 : Number(fraction.toFixed(3)));
const place = (point) => ({ left: `${100 * point[0]}%`, top: `${100 * point[1]}%` });
const centre = (points) => [0, 1].map((axis) => points.reduce((sum, point) => sum + point[axis], 0) / points.length);

/** Lists `{field, name, points}` for each shape of a pipeline's `objects`. */
export const listShapes = (objects) =>
  Object.keys(SHAPES).flatMap((field) =>
    Object.entries(objects?.[field] ?? {}).map(([name, points]) => ({ field, name, points })),
  );

/** `draft` is the shape that is being drawn, if any; `onPoint` gets its next point. */
export function ShapeOverlay({ shapes, draft, onPoint }) {
  function click(event) {
    const area = event.currentTarget.getBoundingClientRect();
    onPoint([snap((event.clientX - area.left) / area.width), snap((event.clientY - area.top) / area.height)]);
  }
  const overlay = useRef();
  const [cursor, setCursor] = useState([0.5, 0.5]);
  useLayoutEffect(() => {
    if (draft) overlay.current.focus();
  }, [Boolean(draft)]);
  function press(event) {
    const arrow = ARROWS[event.key];
    const step = event.shiftKey ? FINE_STEP : STEP;
    if (arrow) setCursor((at) => at.map((fraction, axis) => Math.max(0, Math.min(1, fraction + arrow[axis] * step))));
    else if (event.key === "Enter" || event.key === " ") onPoint(cursor.map(snap));
    else return;
    event.preventDefault();
  }
  const drawing = draft && {
    tabindex: 0,
    role: "application",
    "aria-label": "Frame. The arrow keys move the cursor, and Enter sets a point.",
    onClick: click,
    onKeyDown: press,
  };
  const outline = ({ field, points }) => html`
    <polygon class=${field} points=${points.join(" ")} />
  `;
  return html`
    <div class="shapes ${draft ? "drawing" : ""}" ref=${overlay} ...${drawing}>
      <svg viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        ${[...shapes, ...(draft ? [draft] : [])].map(outline)}
      </svg>
      ${shapes.map(
        ({ name, points }) => html`
          <span class="name" style=${place(centre(points))}>${name}</span>
        `,
      )}
      <span class="cursor" style=${place(cursor)} />
      ${(draft?.points ?? []).map(
        (point) => html`
          <span class="corner" style=${place(point)} />
        `,
      )}
    </div>
  `;
}
