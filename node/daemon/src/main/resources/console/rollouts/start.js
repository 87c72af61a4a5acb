// SPDX-License-Identifier: Apache-2.0
// Lets an operator choose the versions of a rollout, and start it.
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { ChangeDialog } from "../policy/change-dialog.js";
import { Dialog, DialogButton } from "../ui/dialog.js";
import { html, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Choice, Problem } from "../ui/widgets.js";

/** `versions` are those that nodes have. */
export function RolloutStart({ model, versions }) {
  const { operator } = useKeys();
  const show = (close) => html`
    <${VersionDialog} model=${model} versions=${versions} onClose=${close} />
  `;
  return (
    operator &&
    html`
      <${DialogButton} text="Start a rollout" show=${show} />
    `
  );
}

function VersionDialog({ model, versions, onClose }) {
  const [from, setFrom] = useState("");
  const [to, setTo] = useState("");
  const planning = useAction(() => {
    const spec = { from: Number(from) || undefined, to: Number(to) || undefined };
    return read("admin/v1/rollouts/plan", { json: { model, action: "start", spec } });
  });
  if (planning.data)
    return html`
      <${ChangeDialog} draft=${{ plan: planning.data }} onClose=${onClose} />
    `;
  const held = versions.map((version) => [String(version), `version ${version}`]);
  const next = Math.max(...versions) + 1;
  const newer = [["", "the newest untried one"], [String(next), `version ${next}, once it is pushed`], ...held];
  return html`
    <${Dialog} title="Start a rollout of ${model}" onClose=${onClose}>
      <div class="controls">
        <${Choice} label="From" options=${[["", "the one before"], ...held]} value=${from} onChoose=${setFrom} />
        <${Choice} label="To" options=${newer} value=${to} onChoose=${setTo} />
        <button class="primary" aria-disabled=${planning.busy} onClick=${planning.run}>Review</button>
      </div>
      <${Problem} error=${planning.error} />
    <//>
  `;
}
