// SPDX-License-Identifier: Apache-2.0
// Shows the latest frame of a pipeline with its findings and zones. The node decides who may see it.
import { fromBase64 } from "../api/bytes.js";
import { read } from "../api/client.js";
import { BoxedImage } from "../ui/boxed-image.js";
import { useDraft } from "../ui/drafts.js";
import { dateTime } from "../ui/format.js";
import { Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Meter, Problem } from "../ui/widgets.js";
import { ShapeEditor } from "./shape-editor.js";
import { listShapes, ShapeOverlay } from "./shapes.js";

const FRAME_PIXELS = 960;

/** Reads a frame that the node has kept, or the latest for the number 0. */
async function readFrame(name, number) {
  const path = `admin/v1/pipelines/${encodeURIComponent(name)}/frame`;
  const { image, media_type, result, kept = {} } = await read(path, { query: { number } });
  return {
    blob: new Blob([fromBase64(image)], { type: media_type }),
    findings: result.findings ?? [],
    error: result.error,
    shapes: listShapes(result.objects),
    counts: result.objects?.counts,
    kept: Object.entries(kept)
      .map(([id, earlier]) => ({ ...earlier, id: Number(id) }))
      .reverse(),
  };
}

const showFinding = ({ label, score, findings = [] }) => html`
  <p class="row spread">
    <strong>${[label, ...findings.map((inner) => inner.label)].join(" · ")}</strong>
    <${Meter} share=${score} text=${Number(score).toFixed(2)} />
  </p>
`;

/** `isVideo` is false for the images of a broker, which can have no zones. */
export function LatestFrame({ name, isVideo }) {
  const [chosen, setChosen] = useState();
  const poll = usePoll(() => readFrame(name, 0), name);
  // The node forgets old frames, so a chosen one is read once and kept here.
  const choosing = useAction(async ({ id }) => setChosen({ ...(await readFrame(name, id)), id }));
  const columns = [
    { title: "Time", cell: ({ time, positionMillis }) => (time ? dateTime(time) : `at ${positionMillis / 1000} s`) },
    {
      title: "Found",
      cell: ({ findings }) => html`
        <p>${findings.map(({ label }) => label).join(", ")}</p>
      `,
    },
    {
      title: "",
      cell: (result) => html`
        <button aria-disabled=${result.id === chosen?.id} onClick=${() => choosing.run(result)}>Show the frame</button>
      `,
    },
  ];
  const [draftJson, setDraftJson] = useDraft(`shape:${name}`, "null");
  const draft = JSON.parse(draftJson);
  const setDraft = (changed) => setDraftJson(JSON.stringify(changed));
  // A third point of a line moves its second.
  const addPoint = (point) =>
    setDraft({ ...draft, points: [...(draft.field === "lines" ? draft.points.slice(0, 1) : draft.points), point] });
  const showFrame = ({ blob, findings, error, shapes, counts }) => html`
    <div class="frame">
      <div class="picture">
        <${BoxedImage} label="Frame of ${name}" blob=${blob} findings=${findings} pixels=${FRAME_PIXELS} />
        <${ShapeOverlay} shapes=${shapes} draft=${!chosen && draft} onPoint=${addPoint} />
      </div>
      <div class="stack">
        ${
          chosen &&
          html`
            <button onClick=${() => setChosen(null)}>Back to the latest frame</button>
          `
        }
        ${
          isVideo &&
          !chosen &&
          html`
            <${ShapeEditor} pipeline=${name} shapes=${shapes} counts=${counts} draft=${draft} onDraft=${setDraft} />
          `
        }
        ${
          findings.length
            ? findings.map(showFinding)
            : html`
                <p class="muted">${error ?? "Nothing was found in the latest frame."}</p>
              `
        }
      </div>
    </div>
  `;
  const show = (latest) => html`
    ${showFrame(chosen ?? latest)}
    <${Problem} error=${choosing.error} />
    <h3>The latest results with findings</h3>
    <${Table} label="Results" columns=${columns} rows=${latest.kept} empty="The node has kept none." />
  `;
  return html`
    <${Polled} poll=${poll} show=${show} />
  `;
}
