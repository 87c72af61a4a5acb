// SPDX-License-Identifier: Apache-2.0
// The base URL of this node, and lines to paste into the usual clients.
import { newProposalId, propose } from "../api/changes.js";
import { read, send } from "../api/client.js";
import { describeModel, listModels } from "../api/inference.js";
import { NewSecret, readKeys } from "../keys/api-keys.js";
import { planNewKey } from "../keys/key-plans.js";
import { useKeys } from "../keys/store.js";
import { html, useState } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, SLOW_POLL_MILLIS, useAction, usePoll } from "../ui/requests.js";
import { Choice, Copyable, Field, Form, Problem } from "../ui/widgets.js";
import { CLIENTS, clientsFor } from "./client-lines.js";

const ROOT = new URL(".", location.href).href.slice(0, -1);
const TLS = location.protocol === "https:";

/** Asks as a program without a key would. */
const needsKey = () =>
  send("v1/models").then(
    () => false,
    (error) => (error.status === 401 ? true : Promise.reject(error)),
  );

/** Shows the lines for one model. It stays chosen if the list changes. */
function Lines({ models, apiKey }) {
  const [name, setName] = useState(() => [...models].find(([, { task }]) => task === "chat")?.[0] ?? [...models][0][0]);
  const [wanted, setWanted] = useState();
  const [guessed, setGuessed] = useState("chat");
  const metadata = usePoll(() => describeModel(name), name, SLOW_POLL_MILLIS);
  const { shown = name, task: told } = models.get(name) ?? {};
  const inputs = metadata.data?.inputs ?? [];
  // Some engines do not tell the task of their models. An embedder of images takes no text.
  const isUntold = metadata.data && !told && inputs.length === 0;
  const ofImages = told === "embeddings" && inputs[0]?.name === "image";
  const use = { model: shown, inputs, task: isUntold ? guessed : ofImages ? undefined : told };
  const clients = clientsFor(use);
  const client = clients.includes(wanted) ? wanted : clients[0];
  const options = [...new Set([...models.keys(), name])].map((each) => [each, models.get(each)?.shown ?? each]);
  return html`
    <div class="controls">
      <${Choice} label="Model" options=${options} value=${name} onChoose=${setName} />
      ${
        isUntold &&
        html`
          <${Choice}
            label="Task"
            options=${["chat", "embeddings", "ranking"]}
            value=${guessed}
            onChoose=${setGuessed}
          />
        `
      }
      <${Choice} label="Client" options=${clients} value=${client} onChoose=${setWanted} />
    </div>
    <${Problem} error=${metadata.error?.status > 0 && metadata.error} />
    ${
      metadata.data &&
      html`
        <${Copyable} label="lines" text=${CLIENTS[client]({ ...use, root: ROOT, key: apiKey, tls: TLS })} />
      `
    }
  `;
}

export function ClientSetup() {
  const { operator } = useKeys();
  const models = usePoll(listModels, null, MEDIUM_POLL_MILLIS).data;
  const keyed = usePoll(needsKey, null, SLOW_POLL_MILLIS).data;
  const [created, setCreated] = useState([]);
  const creating = useAction(async ({ name }, form) => {
    const made = await planNewKey(await readKeys(), { name, role: "client", tenant: "default" });
    await propose(newProposalId(), made.plan);
    setCreated([...created, made]);
    form.reset();
  });
  const key = created.at(-1)?.text ?? (keyed ? "YOUR_KEY" : "");
  return html`
    <section class="card" aria-label="Use the models">
      <h2>Use the models</h2>
      <h3>Base URL, for any OpenAI client</h3>
      <${Copyable} label="base URL" text="${ROOT}/v1" />
      ${
        models?.size > 0
          ? html`
              <${Lines} models=${models} apiKey=${key} />
            `
          : html`
              <p class="muted">
                ${models ? "The lines for clients appear here once a model is served." : "Asking for the models…"}
              </p>
            `
      }
      ${
        TLS &&
        html`
          <${Authority} />
        `
      }
      <p class="muted">
        ${keyed !== undefined && `Programs need ${keyed ? "an" : "no"} API key at this address. `}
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
      ${created.map(NewSecret)}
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
