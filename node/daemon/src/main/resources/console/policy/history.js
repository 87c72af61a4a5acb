// SPDX-License-Identifier: Apache-2.0
// Lists the changes of all policy or of one resource, newest first.
import { read } from "../api/client.js";
import { dateTime, shortId } from "../ui/format.js";
import { Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { Difference, resourceName } from "./difference.js";

const NAMED_CHANGES = 3;

function nameChanges(changes) {
  const names = changes.slice(0, NAMED_CHANGES).map(resourceName).join(", ");
  return changes.length > NAMED_CHANGES ? `${names} and ${changes.length - NAMED_CHANGES} more` : names;
}

/** `actionsFor` returns the controls beside a change. */
export function History({ kind, name, policyVersion, actionsFor }) {
  const [before, setBefore] = useState();
  // The history must not run ahead of the resources, from which a restore takes its expected version.
  const query = { kind, name, before: before ?? policyVersion + 1 };
  const poll = usePoll(() => read("admin/v1/policy/history", { query }), query);
  const record = ({ version, author, stamp_millis, changes }) => html`
    <details class="record" key=${version} open=${Boolean(kind)}>
      <summary>
        <span class="badge">version ${version}</span>
        <strong>${` ${nameChanges(changes)} `}</strong>
        ${`· ${dateTime(stamp_millis)} · by ${author.replace(/\w{52}/, shortId)}`}
      </summary>
      <div class="stack">
        ${changes.map(
          (change) => html`
            <${Difference} change=${change}>${actionsFor(change)}<//>
          `,
        )}
      </div>
    </details>
  `;
  const show = ({ records, more }) => html`
    ${
      records.length
        ? records.map(record)
        : html`
            <p class="empty">No changes are recorded.</p>
          `
    }
    ${
      before &&
      html`
        <button onClick=${() => setBefore(undefined)}>Newest changes</button>
      `
    }
    ${
      more &&
      html`
        <button onClick=${() => setBefore(records.at(-1).version)}>Older changes</button>
      `
    }
  `;
  return html`
    <section class="card" aria-label="History">
      <h2>History</h2>
      <${Polled} poll=${poll} show=${show} />
    </section>
  `;
}
