// SPDX-License-Identifier: Apache-2.0
// Lists the shapes of a pipeline with their counts. An operator adds and removes shapes as a change of policy.
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { OperatorHint } from "../keys/view.js";
import { ChangeDialog } from "../policy/change-dialog.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Field, Form, Problem } from "../ui/widgets.js";
import { SHAPES } from "./shapes.js";

/** Returns the latest spec of a pipeline that had no `objects`, as far as the first page of its history tells. */
async function readPlainSpec(pipeline) {
  const { records } = await read("admin/v1/policy/history", { query: { kind: "Pipeline", name: pipeline } });
  return records
    .flatMap(({ changes }) => changes)
    .filter(({ kind, name, body }) => kind === "Pipeline" && name === pipeline && body)
    .map(({ body }) => JSON.parse(body))
    .find(({ objects }) => !objects);
}

/** Takes back what the first shape did to a pipeline: its sinks get results again, or only changes if they did. */
async function removeObjects(pipeline, spec) {
  delete spec.objects;
  const before = await readPlainSpec(pipeline);
  const targetOf = (sink) => JSON.stringify({ ...sink, changes: undefined });
  for (const sink of spec.sinks ?? []) {
    sink.changes = before?.sinks?.find((earlier) => targetOf(earlier) === targetOf(sink))?.changes;
  }
}

/** Plans to give a shape these points; without points it is removed. The plan fails if the pipeline has changed. */
async function planShape(pipeline, { field, name, points }) {
  const { resources } = await read("admin/v1/policy");
  const { body, version } = resources.find((each) => each.kind === "Pipeline" && each.name === pipeline);
  const spec = JSON.parse(body);
  const warnings = spec.objects ? [] : ["The sinks of this pipeline will get events in place of results."];
  spec.objects = { ...spec.objects, [field]: { ...spec.objects?.[field], [name]: points } };
  if (!Object.values(spec.objects[field]).some(Boolean)) delete spec.objects[field];
  // With objects, each sink gets only events.
  spec.sinks?.forEach((sink) => delete sink.changes);
  if (Object.keys(spec.objects).length === 0) {
    await removeObjects(pipeline, spec);
    warnings.push("No shape is left, so the sinks will get results in place of events.");
  } else if (!points && !spec.objects.zones && !spec.objects.lines) {
    warnings.push("The sinks will get the events of the whole frame. For results, remove `objects` under Policy.");
  }
  const yaml = JSON.stringify({ kind: "Pipeline", name: pipeline, version, spec });
  const plan = await read("admin/v1/policy/plan", { json: { yaml } });
  return { ...plan, warnings: [...warnings, ...(plan.warnings ?? [])] };
}

function describe({ field, name }, counts) {
  const parts = Object.entries(counts?.[field]?.[name] ?? {}).map(([key, amount]) => `${key} ${amount}`);
  return field === "masks" ? "ignored" : parts.join(" · ") || "empty";
}

/** The zone that a pipeline has if it names no zone and no line. */
const isImplied = ({ field, name, points }) =>
  field === "zones" && name === "frame" && points.join(" ") === "0,0 1,0 1,1 0,1";

export function ShapeEditor({ pipeline, shapes, counts, draft, onDraft }) {
  const { operator } = useKeys();
  const [planned, setPlanned] = useState();
  const planning = useAction(async (shape) => {
    setPlanned({ plan: await planShape(pipeline, shape), isOfDraft: Boolean(shape.points) });
  });
  const row = (shape) => html`
    <p class="row spread">
      <strong>${SHAPES[shape.field].noun} ${shape.name}</strong>
      <span class="row">
        ${describe(shape, counts)}
        ${
          operator &&
          !isImplied(shape) &&
          html`
            <button aria-label="Remove ${shape.name}" onClick=${() => planning.run({ ...shape, points: undefined })}>
              Remove
            </button>
          `
        }
      </span>
    </p>
  `;
  const starters = Object.entries(SHAPES).map(
    ([field, { noun }]) => html`
      <button onClick=${() => onDraft({ field, points: [] })}>Draw a ${noun}</button>
    `,
  );
  return html`
    ${shapes.map(row)}
    ${
      draft
        ? html`
            <${DraftForm} draft=${draft} onDraft=${onDraft} onDone=${planning.run} />
          `
        : operator &&
          html`
            <p class="row">${starters}</p>
          `
    }
    <${OperatorHint} task="draw zones" />
    <${Problem} error=${planning.error} />
    ${
      planned &&
      html`
        <${ChangeDialog}
          draft=${{ plan: planned.plan }}
          onApplied=${() => planned.isOfDraft && onDraft(null)}
          onClose=${() => setPlanned(null)}
        />
      `
    }
  `;
}

function DraftForm({ draft, onDraft, onDone }) {
  const { noun, points } = SHAPES[draft.field];
  return html`
    <${Form} class="stack" onSubmit=${() => onDone(draft)}>
      <p class="muted">
        Click the ${noun === "line" ? "two ends" : "corners"} of the ${noun} on the frame, or set them with the arrow
        keys and Enter. Draw on the ground: an object is where the bottom centre of its box is.
      </p>
      <${Field} label="Name">
        <input
          name="name"
          value=${draft.name ?? ""}
          onInput=${({ target }) => onDraft({ ...draft, name: target.value })}
          required
          pattern="[a-z0-9][a-z0-9\\-]*"
          title="Lower-case letters, digits and -"
        />
      <//>
      <p class="row">
        <button class="primary" disabled=${draft.points.length < points}>Review</button>
        <button type="button" onClick=${() => onDraft({ ...draft, points: draft.points.slice(0, -1) })}>Undo</button>
        <button type="button" onClick=${() => onDraft(null)}>Discard</button>
      </p>
    <//>
  `;
}
