// SPDX-License-Identifier: Apache-2.0
// The Keys view: takes each key, and keeps it if the node accepts it.
import { bearer, read, send } from "../api/client.js";
import { Heading } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Field, Form, Problem } from "../ui/widgets.js";
import { ApiKeys } from "./api-keys.js";
import { importOperatorKey } from "./operator-key.js";
import { setKey, useKeys } from "./store.js";

export function ReadOnlyNotice() {
  if (isSecureContext) return null;
  return html`
    <p class="notice warn" role="note">
      ${
        "Read-only: this page came over plain HTTP, so anyone on the network could alter it and read your keys. " +
        "To make changes, use HTTPS or an SSH tunnel to localhost."
      }
    </p>
  `;
}

/** Says how to enable the controls that need the operator's key. */
export function OperatorHint({ task }) {
  const { operator } = useKeys();
  if (operator || !isSecureContext) return null;
  return html`
    <a href=${link("keys")}>Open the operator's key to ${task}</a>
  `;
}

export function KeysView() {
  return html`
    <${Heading} title="Keys" summary="The keys that you enter stay in this tab." />
    <div class="thirds">
      <${KeyCard} role="viewer" title="Viewer" Input=${ApiKeyInput} verify=${verifyViewer}>
        <p>Reads the mesh, its jobs and its policy. Policy needs a key even on loopback.</p>
        <code>rhizome key create me --role viewer</code>
      <//>
      <${KeyCard} role="client" title="Client" Input=${ApiKeyInput} verify=${verifyClient}>
        <p>Sends the requests of “Try it”, on ports where clients need keys.</p>
        <code>rhizome key create my-app</code>
      <//>
      <${KeyCard} role="operator" title="Operator" Input=${KeyFileInput} verify=${verifyOperator}>
        <p>Reads and changes the mesh. The browser signs with the key, never sends it, and forgets it on reload.</p>
        <code>mesh/operator.key</code>
      <//>
    </div>
    <${ApiKeys} />
  `;
}

async function verifyViewer(viewer) {
  await read("admin/v1/policy", { keys: { viewer } });
  return viewer;
}

async function verifyClient(client) {
  await send("v2/models", { headers: bearer(client) });
  return client;
}

async function verifyOperator(file) {
  const operator = await importOperatorKey(file);
  await read("admin/v1/policy", { keys: { operator } });
  return operator;
}

function KeyCard({ role, title, Input, verify, children }) {
  const key = useKeys()[role];
  const enter = useAction(async (input) => setKey(role, await verify(input)));
  const inUse = html`
    <p class="row">
      <span class="status good">In use</span>
      <button onClick=${() => setKey(role, null)}>Forget</button>
    </p>
  `;
  return html`
    <section class="card" aria-label=${title}>
      <h2>${title}</h2>
      ${children}
      ${
        key
          ? inUse
          : html`
              <${Input} label="${title} key" onEnter=${enter.run} />
            `
      }
      <${Problem} error=${enter.error && { message: enter.error.message }} />
    </section>
  `;
}

function ApiKeyInput({ label, onEnter }) {
  return html`
    <${Form} class="controls" onSubmit=${({ key }) => onEnter(key.trim())}>
      <${Field} label=${label}>
        <input name="key" type="password" placeholder="rzk1…" pattern="[ -~]+" autocomplete="off" required />
      <//>
      <button class="primary">Use</button>
    <//>
  `;
}

function KeyFileInput({ label, onEnter }) {
  const choose = ({ target }) => target.files[0] && onEnter(target.files[0]);
  return html`
    <${Field} label=${label}><input type="file" disabled=${!isSecureContext} onChange=${choose} /><//>
  `;
}
