// SPDX-License-Identifier: Apache-2.0
// The base URL of this node, and lines to paste into the usual clients.
import { newProposalId, propose } from "../api/changes.js";
import { read, send } from "../api/client.js";
import { listLanguageModels } from "../api/inference.js";
import { readKeys } from "../keys/api-keys.js";
import { planNewKey } from "../keys/key-plans.js";
import { useKeys } from "../keys/store.js";
import { html, useState } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, SLOW_POLL_MILLIS, useAction, usePoll } from "../ui/requests.js";
import { Choice, Copyable, Field, Form, Problem } from "../ui/widgets.js";
import { CLIENTS } from "./client-lines.js";

const ROOT = new URL(".", location.href).href.slice(0, -1);
const TLS = location.protocol === "https:";

/** Asks as a program without a key would. */
const needsKey = () =>
  send("v1/models").then(
    () => false,
    (error) => (error.status === 401 ? true : Promise.reject(error)),
  );

export function ClientSetup() {
  const { operator } = useKeys();
  const models = usePoll(listLanguageModels, null, MEDIUM_POLL_MILLIS).data ?? [];
  const keyed = usePoll(needsKey, null, SLOW_POLL_MILLIS).data;
  const [client, setClient] = useState(Object.keys(CLIENTS)[0]);
  const [chosen, setChosen] = useState();
  const creating = useAction(async ({ name }) => {
    const { plan, text } = await planNewKey(await readKeys(), { name, role: "client", tenant: "default" });
    await propose(newProposalId(), plan);
    return text;
  });
  const model = models.includes(chosen) ? chosen : (models[0] ?? "MODEL");
  const key = creating.data ?? (keyed ? "YOUR_KEY" : "");
  return html`
    <section class="card" aria-label="Use the models">
      <h2>Use the models</h2>
      <h3>Base URL, for any OpenAI client</h3>
      <${Copyable} label="base URL" text="${ROOT}/v1" />
      <div class="controls">
        <${Choice} label="Client" options=${Object.keys(CLIENTS)} value=${client} onChoose=${setClient} />
        ${
          models.length > 1 &&
          html`
            <${Choice} label="Model" options=${models} value=${model} onChoose=${setChosen} />
          `
        }
      </div>
      <${Copyable} label="lines" text=${CLIENTS[client]({ root: ROOT, model, key, tls: TLS })} />
      ${
        TLS &&
        html`
          <${Authority} />
        `
      }
      <p class="muted">
        ${keyed ? "Programs need an API key at this address. " : "Programs need no API key at this address. "}
        ${"On another computer, “Add a machine” gives an address that needs neither a key nor a certificate."}
      </p>
      <h3>For a phone, this prints a QR code</h3>
      <${Copyable} label="command for a phone" text="rhizome key create phone --qr" />
      ${
        operator &&
        html`
          <${Form} class="controls" onSubmit=${creating.run}>
            <${Field} label="Name of a new key">
              <input name="name" placeholder="my-app" autocomplete="off" required />
            <//>
            <button aria-disabled=${creating.busy}>Make a key</button>
          <//>
        `
      }
      <${Problem} error=${creating.error} />
      ${
        creating.data &&
        html`
          <p class="notice good" role="status">The lines above have the new key. Save it: it is not shown again.</p>
          <${Copyable} label="key" text=${creating.data} />
        `
      }
    </section>
  `;
}

function Authority() {
  const pem = usePoll(() => read("admin/v1/console"), null, SLOW_POLL_MILLIS).data?.authority;
  return pem
    ? html`
        <a download="ca.pem" href="data:application/x-pem-file,${encodeURIComponent(pem)}">Download ca.pem</a>
      `
    : html`
        <p class="muted">The file ca.pem is beside the key of the first operator.</p>
      `;
}
