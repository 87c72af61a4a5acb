// SPDX-License-Identifier: Apache-2.0
// Shows the latest frame of a pipeline with its findings. The node decides who may see it.
import { fromBase64 } from "../api/bytes.js";
import { read } from "../api/client.js";
import { currentKeys } from "../keys/store.js";
import { BoxedImage } from "../ui/boxed-image.js";
import { Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { Meter } from "../ui/widgets.js";

const FRAME_PIXELS = 960;

async function readFrame(name) {
  // An operator may see frames that a viewer may not.
  const { operator, viewer } = currentKeys();
  const path = `admin/v1/pipelines/${encodeURIComponent(name)}/frame`;
  const { image, media_type, result } = await read(path, { keys: operator ? { operator } : { viewer } });
  return {
    blob: new Blob([fromBase64(image)], { type: media_type }),
    findings: result.findings ?? [],
    error: result.error,
  };
}

const showFinding = ({ label, score, findings = [] }) => html`
  <p class="row spread">
    <strong>${[label, ...findings.map((inner) => inner.label)].join(" · ")}</strong>
    <${Meter} share=${score} text=${Number(score).toFixed(2)} />
  </p>
`;

export function LatestFrame({ name }) {
  const poll = usePoll(() => readFrame(name), name);
  const show = ({ blob, findings, error }) => html`
    <div class="frame">
      <${BoxedImage} label="Latest frame of ${name}" blob=${blob} findings=${findings} pixels=${FRAME_PIXELS} />
      <div class="stack">
        ${
          findings.length
            ? findings.map(showFinding)
            : html`
                <p class="muted">${error ?? "Nothing was found."}</p>
              `
        }
      </div>
    </div>
  `;
  return html`
    <${Polled} poll=${poll} show=${show} />
  `;
}
