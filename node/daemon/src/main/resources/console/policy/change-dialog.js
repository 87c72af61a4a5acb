// SPDX-License-Identifier: Apache-2.0
// The dialog in which the operator edits a change, reviews its differences and signs it.
import { newProposalId, propose } from "../api/changes.js";
import { read } from "../api/client.js";
import { Dialog } from "../ui/dialog.js";
import { useDraft } from "../ui/drafts.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Field, Form, Notices, Problem } from "../ui/widgets.js";
import { Difference } from "./difference.js";

/** `draft` has either a finished `plan`, or `yaml` to edit and a `name` under which the tab keeps the edits. */
export function ChangeDialog({ draft, onApplied, onClose }) {
  const [plan, setPlan] = useState(draft.plan);
  const [yaml, setYaml] = useDraft(`policy:${draft.name}`, draft.yaml);
  const validate = useAction(async (json) => setPlan(await read("admin/v1/policy/plan", { json })));
  function edit(text) {
    setYaml(text);
    setPlan(null);
  }
  function finish(version) {
    setYaml(draft.yaml);
    onClose();
    onApplied?.(version);
  }
  const editor = html`
    <${Form} class="stack" onSubmit=${validate.run}>
      <${Field} label="YAML documents">
        <textarea
          class="code"
          name="yaml"
          rows="10"
          spellcheck=${false}
          value=${yaml}
          readonly=${validate.busy}
          onInput=${({ target }) => edit(target.value)}
          autofocus
          required
        />
      <//>
      <${Problem} error=${validate.error} />
      <p class="row">
        <button>Review</button>
        ${
          yaml !== draft.yaml &&
          html`
            <button type="button" onClick=${() => edit(draft.yaml)}>Discard the draft</button>
            <small class="muted">This tab keeps the draft until you apply or discard it.</small>
          `
        }
      </p>
    <//>
  `;
  return html`
    <${Dialog} title="Change policy" closeText=${draft.yaml ? "Close" : "Cancel"} onClose=${onClose}>
      ${draft.yaml && editor}
      ${
        plan &&
        html`
          <${Review} key=${plan} plan=${plan} onApplied=${finish} />
        `
      }
    <//>
  `;
}

/** A node that refuses a change because of its effects names the option that accepts them. */
const OVERRIDES = [
  { option: "--force", field: "force", text: "Apply without delivering them" },
  { option: "--replace-vectors", field: "replace_vectors", text: "Apply, and replace the vectors" },
];

function Review({ plan, onApplied }) {
  const [id] = useState(newProposalId);
  const changes = plan.changes.filter(({ effect }) => effect !== "unchanged");
  const [overrides, setOverrides] = useState({});
  const apply = useAction(async (accepted) => {
    setOverrides(accepted);
    onApplied(await propose(id, { ...plan, changes, overrides: accepted }));
  });
  const offered = OVERRIDES.find(({ option, field }) => !overrides[field] && apply.error?.message.includes(option));
  if (changes.length === 0)
    return html`
      <p class="empty">Nothing would change.</p>
    `;
  return html`
    ${changes.map(
      (change) => html`
        <${Difference} change=${change} />
      `,
    )}
    <${Notices} texts=${plan.warnings ?? []} />
    <${Problem} error=${apply.error} />
    <button class="primary" aria-disabled=${apply.busy} onClick=${() => apply.run(overrides)}>Sign and apply</button>
    ${
      offered &&
      html`
        <button class="danger" onClick=${() => apply.run({ ...overrides, [offered.field]: true })}>
          ${offered.text}
        </button>
      `
    }
  `;
}
