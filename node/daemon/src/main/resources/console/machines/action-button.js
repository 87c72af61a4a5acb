// SPDX-License-Identifier: Apache-2.0
// A button for an action that may take a model off the mesh. The node says what it would do, and the user confirms that.
import { read } from "../api/client.js";
import { Dialog } from "../ui/dialog.js";
import { html } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Notices } from "../ui/widgets.js";

/** `query` has the `action`, and may have its `models` and `version`. */
export const previewAction = (node, query) =>
  read(`admin/v1/nodes/${node.id}/effects`, { query }).catch((error) => ({
    warnings: [`The effects are unknown: ${error.message}`],
  }));

/**
 * Asks if the preview has warnings, or if there is a `question`. `onConfirm` may get the id of a node whose copy the
 * user wants to keep.
 */
export function ActionButton({ text, node, preview, question = "", busy, quiet = false, onConfirm }) {
  const asking = useAction(async () => {
    if (busy) return null;
    const effects = await previewAction(node, preview);
    if (question || effects.warnings.length > 0) return effects;
    onConfirm();
    return null;
  });
  function confirm(keeperId) {
    asking.clear();
    onConfirm(keeperId);
  }
  const { warnings, keeper_id, keeper_name } = asking.data ?? {};
  return html`
    <button class=${quiet ? "quiet" : ""} aria-disabled=${busy || asking.busy} onClick=${asking.run}>${text}</button>
    ${
      warnings &&
      html`
        <${Dialog}
          title=${question || `${text} ${preview.models ? `${preview.models} on ` : ""}${node.name}?`}
          onClose=${asking.clear}
        >
          <${Notices} texts=${warnings} />
          <p class="row">
            ${
              keeper_id &&
              html`
                <button class="primary" onClick=${() => confirm(keeper_id)}>
                  ${text} here, and keep it on ${keeper_name}
                </button>
              `
            }
            <button class="danger" onClick=${() => confirm()}>${keeper_id ? `${text} everywhere` : text}</button>
          </p>
        <//>
      `
    }
  `;
}
