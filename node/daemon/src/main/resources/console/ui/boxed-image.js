// SPDX-License-Identifier: Apache-2.0
// Draws an image and the boxes of its findings on a canvas, because the content security policy forbids blob: URLs.
import { html, useEffect, useRef } from "./preact.js";

const COLOUR = "#2fe0a4";
const LABEL_PIXELS = 18;

/** `pixels` is the length of the canvas's longer side. Boxes are in the pixels of the image. */
export function BoxedImage({ blob, findings, label, pixels = 480 }) {
  const canvas = useRef();
  useEffect(() => {
    const target = canvas.current;
    createImageBitmap(blob).then(
      (image) => draw(target, image, findings, pixels),
      () => (target.hidden = true),
    );
  }, [blob]);
  return html`
    <canvas ref=${canvas} role="img" aria-label=${label} />
  `;
}

function draw(canvas, image, findings, pixels) {
  const scale = pixels / Math.max(image.width, image.height);
  Object.assign(canvas, { width: image.width * scale, height: image.height * scale, hidden: false });
  const context = canvas.getContext("2d");
  Object.assign(context, {
    imageSmoothingEnabled: scale < 4,
    strokeStyle: COLOUR,
    lineWidth: 4,
    font: `${LABEL_PIXELS}px sans-serif`,
    textBaseline: "top",
  });
  context.drawImage(image, 0, 0, canvas.width, canvas.height);
  for (const { box, label } of findings.filter((finding) => finding.box)) {
    const [x, y] = [box.xmin * scale, box.ymin * scale];
    context.strokeRect(x, y, box.xmax * scale - x, box.ymax * scale - y);
    context.fillStyle = COLOUR;
    context.fillRect(x, y, context.measureText(label).width + 8, LABEL_PIXELS + 4);
    context.fillStyle = "#000";
    context.fillText(label, x + 4, y + 2);
  }
  image.close();
}
