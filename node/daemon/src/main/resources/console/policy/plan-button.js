// SPDX-License-Identifier: Apache-2.0
// A button with which an operator plans a change of policy, reviews it and signs it.
import { useKeys } from "../keys/store.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Problem } from "../ui/widgets.js";
import { ChangeDialog } from "./change-dialog.js";

/** `makePlan` returns a plan, or a promise of one. The button is absent without the operator's key. */
export function PlanButton({ text, makePlan, primary = false }) {
  const { operator } = useKeys();
  const [plan, setPlan] = useState();
  const planning = useAction(async () => setPlan(await makePlan()));
  if (!operator) return null;
  return html`
    <button class=${primary ? "primary" : ""} aria-disabled=${planning.busy} onClick=${planning.run}>${text}</button>
    <${Problem} error=${planning.error} />
    ${
      plan &&
      html`
        <${ChangeDialog} draft=${{ plan }} onClose=${() => setPlan(null)} />
      `
    }
  `;
}
