// SPDX-License-Identifier: Apache-2.0
// The views of signing in, by an operator's link or with an API key, and the Keys view.
import { bearer, read, send } from "../api/client.js";
import { forgetChats } from "../try/saved-chats.js";
import { ConfirmButton } from "../ui/dialog.js";
import { dateTime } from "../ui/format.js";
import { Heading } from "../ui/page.js";
import { html, useEffect } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, useAction, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Copyable, Field, Form, Problem } from "../ui/widgets.js";
import { ApiKeys } from "./api-keys.js";
import { revokeSignIn, signIn } from "./sign-in.js";
import { setDeviceKey, setKey, useKeys } from "./store.js";

export function ReadOnlyNotice() {
  if (isSecureContext) return null;
  return html`
    <p class="notice warn" role="note">
      ${
        "Read-only: this page came over plain HTTP, so anyone on the network could alter it and read your keys. " +
        "To sign in, use HTTPS or an SSH tunnel to localhost."
      }
    </p>
  `;
}

/** Says how to enable the controls that need an operator. */
export function OperatorHint({ task }) {
  const { operator } = useKeys();
  if (operator || !isSecureContext) return null;
  return html`
    <a href=${link("keys")}>Sign in to ${task}</a>
  `;
}

/** Opens a link of `rhizome console` or of a QR code, and takes its secret out of the address bar. */
export function SignInView({ parameters }) {
  const opening = useAction(async () => {
    if (parameters.key) {
      await send("v2/models", { headers: bearer(parameters.key) });
      setDeviceKey(parameters.key);
    } else await signIn(parameters.link ?? "");
    location.replace(link(parameters.key ? "try" : ""));
  });
  useEffect(() => {
    if (isSecureContext) opening.run();
  }, [parameters.link, parameters.key]);
  if (isSecureContext && !opening.error)
    return html`
      <p class="empty">Signing in…</p>
    `;
  return html`
    <${Problem} error=${opening.error} />
    <${SignInCard} />
  `;
}

export function KeysView() {
  return html`
    <${Heading} title="Keys" />
    <${SignInCard} />
    <${ApiKeys} />
  `;
}

export function SignInCard() {
  const { operator } = useKeys();
  const leave = useAction(async () => {
    forgetChats();
    await revokeSignIn();
  });
  return html`
    <section class="card" aria-label="Sign-in">
      ${
        operator
          ? html`
              <div class="row spread">
                <h2 class="status good">Signed in until ${dateTime(operator.expiresMillis)}</h2>
                <${ConfirmButton}
                  text="Sign out"
                  question=${() => "Sign out, and delete the saved chats and the drafts of all tabs?"}
                  detail="Only this browser has them."
                  onConfirm=${leave.run}
                />
              </div>
              <p class="muted">This browser can manage the mesh and chat. Signing out deletes its chats and drafts.</p>
            `
          : html`
              <h2>Sign in</h2>
              <p>Run this on the machine that has the operator's key, and open the link that it prints.</p>
              <${Copyable} label="command" text="rhizome console" />
            `
      }
      <${Problem} error=${leave.error} />
      <${ApiKeyEntry} />
    </section>
  `;
}

/** Keeps an API key under the role that the node accepts it for. */
async function keepApiKey({ key }) {
  const text = key.trim();
  await send("v2/models", { headers: bearer(text) });
  const role = await read("admin/v1/policy/status", { keys: { viewer: text } }).then(
    () => "viewer",
    (error) => (error.status === 403 ? "client" : Promise.reject(error)),
  );
  setKey(role, text);
}

const USES = { viewer: "A viewer's key reads the mesh.", client: "A client's key sends the requests of “Try it”." };

function KeyInUse({ role, text }) {
  const { error } = usePoll(() => send("v2/models", { headers: bearer(text) }), text, MEDIUM_POLL_MILLIS);
  const refused = error?.needsKey;
  return html`
    <p class="row">
      <span class="status ${refused ? "bad" : "good"}">
        ${refused ? `The ${role}'s key no longer works: ${error.message}` : USES[role]}
      </span>
      <button onClick=${() => setKey(role, null)}>Forget</button>
    </p>
  `;
}

function ApiKeyEntry() {
  const keys = useKeys();
  const enter = useAction(async (fields, form) => {
    await keepApiKey(fields);
    form.reset();
  });
  const inUse = (role) =>
    keys[role] &&
    html`
      <${KeyInUse} key=${role} role=${role} text=${keys[role]} />
    `;
  return html`
    <details class="stack">
      <summary>Use an API key in this tab</summary>
      <${Form} class="controls" onSubmit=${enter.run}>
        <${Field} label="API key">
          <input
            name="key"
            type="password"
            placeholder="rzk1…"
            pattern="\\s*rzk[!-~]+\\s*"
            autocomplete="off"
            required
          />
        <//>
        <button>Use</button>
      <//>
    </details>
    <${Problem} error=${enter.error && { message: enter.error.message }} />
    ${Object.keys(USES).map(inUse)}
  `;
}
