// SPDX-License-Identifier: Apache-2.0
// The dialog in which the operator edits a change, reviews its differences and signs it.
import { newProposalId, propose } from "../api/changes.js";
import { read } from "../api/client.js";
import { html, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Field, Form, Problem } from "../ui/widgets.js";
import { Difference } from "./difference.js";

/** `draft` has either `yaml` to edit or a finished `plan`. */
export function ChangeDialog({ draft, onApplied, onClose }) {
  const dialog = useRef();
  const [plan, setPlan] = useState(draft.plan);
  useLayoutEffect(() => dialog.current.showModal(), []);
  const close = () => dialog.current.close();
  const validate = useAction(async (json) => setPlan(await read("admin/v1/policy/plan", { json })));
  function finish(version) {
    close();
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
          defaultValue=${draft.yaml}
          readonly=${validate.busy}
          onInput=${() => setPlan(null)}
          autofocus
          required
        />
      <//>
      <${Problem} error=${validate.error} />
      <button>Review</button>
    <//>
  `;
  return html`
    <dialog class="card" ref=${dialog} aria-label="Change policy" onClose=${onClose}>
      <div class="row spread">
        <h2>Change policy</h2>
        <button onClick=${close}>Cancel</button>
      </div>
      ${draft.yaml && editor}
      ${
        plan &&
        html`
          <${Review} key=${plan} plan=${plan} onApplied=${finish} />
        `
      }
    </dialog>
  `;
}

function Review({ plan, onApplied }) {
  const [id] = useState(newProposalId);
  const changes = plan.changes.filter(({ effect }) => effect !== "unchanged");
  const apply = useAction(async () => onApplied(await propose(id, { ...plan, changes })));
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
    ${(plan.warnings ?? []).map(
      (warning) => html`
        <p class="notice warn">${warning}</p>
      `,
    )}
    <${Problem} error=${apply.error} />
    <button class="primary" aria-disabled=${apply.busy} onClick=${apply.run}>Sign and apply</button>
  `;
}
