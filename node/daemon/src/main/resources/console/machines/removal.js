// SPDX-License-Identifier: Apache-2.0
// The dialog that revokes a machine, and then replaces the mesh key that it knows.
import { newProposalId, propose, randomHex } from "../api/changes.js";
import { read } from "../api/client.js";
import { Dialog } from "../ui/dialog.js";
import { Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { Notices, Problem } from "../ui/widgets.js";
import { previewAction } from "./action-button.js";

const MESH_KEY_BYTES = 32;

/** If the removed machine was the leader, the others need a few seconds to elect one. */
const ROTATION_ATTEMPTS = 5;
const ROTATION_PAUSE_MILLIS = 2000;

/** The new key is committed after the revocation, or the removed machine would receive it. */
async function remove(plan) {
  const basis = await propose(newProposalId(), plan);
  const body = JSON.stringify({ key: randomHex(MESH_KEY_BYTES) });
  const changes = [{ kind: "MeshKey", name: "mesh", expected: plan.mesh_key_version, body }];
  const id = newProposalId();
  for (let attempt = 1; ; attempt++) {
    try {
      return await propose(id, { mesh: plan.mesh, basis, changes });
    } catch (/** @type {any} */ error) {
      if (attempt === ROTATION_ATTEMPTS)
        throw new Error(
          `The machine is removed, but still knows the mesh key (${error.message}). Run \`rhizome mesh rotate-key\`.`,
          { cause: error },
        );
      await new Promise((resolve) => setTimeout(resolve, ROTATION_PAUSE_MILLIS));
    }
  }
}

export function RemovalDialog({ node, onClose }) {
  const plan = usePoll(async () => {
    const [removal, effects] = await Promise.all([
      read(`admin/v1/nodes/${node.id}/removal`),
      previewAction(node, { action: "remove" }),
    ]);
    return { ...removal, warnings: [...effects.warnings, ...removal.warnings] };
  });
  const removing = useAction(async () => {
    await remove(plan.data);
    onClose();
  });
  const show = ({ warnings }) =>
    !plan.error &&
    html`
      <p>It leaves the mesh at once, and its running requests end. To return, it must join again with a new code.</p>
      <${Notices} texts=${warnings} />
      <button class="danger" onClick=${removing.run}>Remove ${node.name}</button>
    `;
  return html`
    <${Dialog} title="Remove ${node.name}" onClose=${onClose}>
      <${Problem} error=${removing.error} />
      ${
        removing.busy
          ? html`
              <p class="empty">Removing…</p>
            `
          : html`
              <${Polled} poll=${plan} show=${show} />
            `
      }
    <//>
  `;
}
