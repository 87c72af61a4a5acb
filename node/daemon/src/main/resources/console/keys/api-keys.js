// SPDX-License-Identifier: Apache-2.0
// Lists the mesh's API keys, and lets an operator create and revoke them.
import { read } from "../api/client.js";
import { ChangeDialog } from "../policy/change-dialog.js";
import { PlanButton } from "../policy/plan-button.js";
import { dateTime } from "../ui/format.js";
import { Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { Table } from "../ui/table.js";
import { Copyable, Field, Form, Problem } from "../ui/widgets.js";
import { planNewKey, planRevocation } from "./key-plans.js";
import { useKeys } from "./store.js";

export async function readKeys() {
  const [list, { resources }] = await Promise.all([read("admin/v1/policy/keys"), read("admin/v1/policy")]);
  return { ...list, tenants: resources.filter(({ kind }) => kind === "Tenant").map(({ name }) => name) };
}

function Expiry({ expires_millis }) {
  if (!expires_millis) return "never";
  return html`
    <span class=${expires_millis < Date.now() ? "bad" : ""}>${dateTime(expires_millis)}</span>
  `;
}

export function ApiKeys() {
  const { viewer, operator } = useKeys();
  return html`
    <section class="card" aria-label="API keys">
      <h2>API keys</h2>
      ${
        viewer || operator
          ? html`
              <${KeyList} editable=${Boolean(operator)} />
            `
          : html`
              <p class="muted">Sign in to list, make and revoke them.</p>
            `
      }
    </section>
  `;
}

function KeyList({ editable }) {
  function show(list) {
    const columns = [
      ...["Name", "Role", "Tenant"].map((title) => ({
        title,
        cell: (key) => key[title.toLowerCase()],
        sortBy: (key) => key[title.toLowerCase()],
      })),
      { title: "Id", cell: ({ id }) => id },
      { title: "Expires", cell: Expiry },
      {
        title: "",
        cell: (key) => html`
          <${PlanButton} text="Revoke" makePlan=${() => planRevocation(list, key)} />
        `,
      },
    ];
    return html`
      ${
        editable &&
        html`
          <${NewKey} list=${list} />
        `
      }
      <${Table} label="API keys" columns=${columns} rows=${list.keys} empty="The mesh has no API keys." />
    `;
  }
  return html`
    <${Polled} poll=${usePoll(readKeys)} show=${show} />
  `;
}

export const NewSecret = ({ name, text }) => html`
  <p class="notice good" role="status">Save the key ${name}. It is not shown again.</p>
  <${Copyable} label="key ${name}" text=${text} />
`;

function NewKey({ list }) {
  const [draft, setDraft] = useState();
  const [created, setCreated] = useState([]);
  const planning = useAction(async (fields) => setDraft(await planNewKey(list, fields)));
  const select = (label, options) => html`
    <${Field} label=${label}>
      <select name=${label.toLowerCase()}>
        ${options.map(
          (option) => html`
            <option key=${option}>${option}</option>
          `,
        )}
      </select>
    <//>
  `;
  return html`
    <${Form} class="controls" onSubmit=${planning.run}>
      <${Field} label="Name"><input name="name" autocomplete="off" required /><//>
      ${select("Role", ["client", "viewer"])} ${select("Tenant", [...new Set(["default", ...list.tenants])])}
      <${Field} label="Days until it expires">
        <input name="days" type="number" min="1" max="36500" placeholder="never" />
      <//>
      <button>Create</button>
    <//>
    <${Problem} error=${planning.error} />
    ${created.map(NewSecret)}
    ${
      draft &&
      html`
        <${ChangeDialog}
          draft=${draft}
          onApplied=${() => setCreated([...created, draft])}
          onClose=${() => setDraft(null)}
        />
      `
    }
  `;
}
