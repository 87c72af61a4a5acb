// SPDX-License-Identifier: Apache-2.0
// One machine with its engines and models, and what an operator can do to it.
import { command } from "../api/changes.js";
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { Health, NodeLink } from "../mesh/node-details.js";
import { isAttached, toneOf } from "../models/catalogue.js";
import { Dialog, DialogButton } from "../ui/dialog.js";
import { bytes, shortTime } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, METERED_POLL_MILLIS, useAction, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Field, Form, Notices, Problem, Usage, WithCode } from "../ui/widgets.js";
import { ActionButton } from "./action-button.js";
import { Arrivals, EngineModels, PullDialog } from "./engine-models.js";
import { RemovalDialog } from "./removal.js";

const ENGINE_TONES = { READY: "good", BUSY: "good", LOADING: "muted", UNKNOWN: "muted" };

function describe({ info, site, up }) {
  return [
    info.self && "serves this page",
    site && `site ${site}`,
    info.mesh_address.replace(/:\d+$/, ""),
    !up && info.last_seen_millis > 0 && `last seen ${shortTime(info.last_seen_millis)}`,
  ]
    .filter(Boolean)
    .join(" · ");
}

function Memory({ node: { up, report, gpus } }) {
  const { memory_total_bytes: all, memory_free_bytes: free } = report?.inventory ?? {};
  const parts = [
    { name: "Memory", used: all - free, total: all },
    ...gpus.map(({ name, memory_used_bytes: used, memory_total_bytes: total }) => ({ name, used, total })),
  ].filter(({ total }) => up && total > 0);
  if (parts.length === 0) return null;
  return html`
    <div class="row muted">
      ${parts.map(
        ({ name, used, total }) => html`
          <${Usage} share=${used / total} text="${name}: ${bytes(used)} of ${bytes(total)} in use" />
        `,
      )}
    </div>
  `;
}

const shownName = ({ name, own_name }) => own_name || name;

const ModelBadge = ({ name, text, tone }) => html`
  <a class="badge ${tone}" href=${link("try", { model: name })}>${text}</a>
`;

function PauseEffects({ node }) {
  const query = { action: "paused" };
  const effects = usePoll(() => read(`admin/v1/nodes/${node.id}/effects`, { query }), null, MEDIUM_POLL_MILLIS);
  return html`
    <${Notices} texts=${effects.data?.warnings ?? []} />
  `;
}

export function MachineCard({ node, mesh }) {
  const { operator } = useKeys();
  const engines = usePoll(
    async () => (node.up ? (await read(`admin/v1/nodes/${node.id}/engines`)).engines : null),
    node.up,
    node.metered ? METERED_POLL_MILLIS : MEDIUM_POLL_MILLIS,
  );
  const action = useAction(async (name, json) => {
    await command(name, node.id, json);
    engines.refresh();
  });
  const paused = Boolean(node.info.labels.paused);
  // If the machine does not list its engines, gossip still names their models.
  const others = node.info.models.filter((model) => !engines.data || !isAttached(model));
  const isReady = (name) => others.some((model) => model.name === name && model.shown_state === "ready");
  const hasOllama = engines.data?.some(({ kind }) => kind === "Ollama");
  const isPushed = (name) =>
    mesh.nodes.some(({ info }) => info.models.some((model) => model.name === name && !isAttached(model)));
  const togglePause = () => action.run("pause", { paused: !paused, free_memory: !paused });
  const isElsewhere = (url, name) =>
    engines.data.some((other) => other.url !== url && other.models.some((model) => model.name === name));
  const detach = ({ url, models }) => html`
    <${ActionButton}
      text="Detach"
      quiet
      node=${node}
      preview=${{ action: "detach", models: models.flatMap(({ name }) => (isElsewhere(url, name) ? [] : name)).join() }}
      question="Detach ${url} from ${node.name}?"
      busy=${action.busy}
      onConfirm=${() => action.run("detach", { url })}
    />
  `;
  const attach = (close) => html`
    <${AttachDialog} node=${node} onAttached=${engines.refresh} onClose=${close} />
  `;
  const pull = (close) => html`
    <${PullDialog} node=${node} onPulled=${engines.refresh} onClose=${close} />
  `;
  const remove = (close) => html`
    <${RemovalDialog} node=${node} onClose=${close} />
  `;
  return html`
    <section class="card machine" aria-label=${node.name}>
      <div class="row">
        <h2><${NodeLink} node=${node} /></h2>
        <${Health} node=${node} />
        <small class="muted">${describe(node)}</small>
      </div>
      <${Memory} node=${node} />
      ${engines.data?.map(
        (engine) => html`
          <${Engine} key=${engine.url} engine=${engine} actions=${operator && detach(engine)}>
            <${EngineModels} engine=${engine} node=${node} mesh=${mesh} onChange=${engines.refresh} />
          <//>
        `,
      )}
      <${Arrivals} node=${node} canCancel=${(name) => operator && hasOllama && !isPushed(name)} />
      ${
        others.length > 0 &&
        html`
          <p class="badges">
            ${[...new Map(others.map((model) => [model.name, shownName(model)]))].map(
              ([name, text]) => html`
                <${ModelBadge} name=${name} text=${text} tone=${toneOf(isReady(name) ? "ready" : "stored")} />
              `,
            )}
          </p>
        `
      }
      ${
        engines.data?.length === 0 &&
        others.length === 0 &&
        html`
          <p class="muted">No engine, such as Ollama, is attached. The machine still passes requests on.</p>
        `
      }
      ${
        engines.error?.status > 0 &&
        html`
          <p class="warn">Its engines are unknown: ${engines.error.message}</p>
        `
      }
      ${
        paused &&
        html`
          <p class="muted">It runs no requests until it is resumed or restarts.</p>
          <${PauseEffects} node=${node} />
        `
      }
      <${Problem} error=${action.error} />
      ${
        operator &&
        html`
          <div class="row">
            ${
              engines.data?.some(({ kind }) => kind === "Ollama") &&
              html`
                <${DialogButton} text="Add a model" show=${pull} />
              `
            }
            ${
              node.up &&
              html`
                <${DialogButton} text="Attach an engine" show=${attach} />
                ${
                  paused
                    ? html`
                        <button aria-disabled=${action.busy} onClick=${togglePause}>Resume</button>
                      `
                    : html`
                        <${ActionButton}
                          text="Pause"
                          node=${node}
                          preview=${{ action: "pause" }}
                          busy=${action.busy}
                          onConfirm=${togglePause}
                        />
                      `
                }
              `
            }
            ${
              !node.info.self &&
              html`
                <${DialogButton} text="Remove" show=${remove} />
              `
            }
          </div>
        `
      }
    </section>
  `;
}

function Engine({ engine, actions, children }) {
  const { kind, url, state, problem, models } = engine;
  const tone = ENGINE_TONES[state] ?? "bad";
  const remedy = kind === "Ollama" ? " Add one here, or run `ollama pull NAME` on that machine." : "";
  return html`
    <div class="engine stack">
      <div class="row">
        <strong>${kind || "Engine"}</strong>
        <span class="status ${tone}">${state.toLowerCase()}</span>
        <small class="muted address">${url}</small>
        ${actions}
      </div>
      ${
        problem &&
        html`
          <p class="warn"><${WithCode} text=${problem} /></p>
        `
      }
      ${models.length > 0 && children}
      ${
        models.length === 0 &&
        tone === "good" &&
        html`
          <p class="muted"><${WithCode} text=${"It has no model yet." + remedy} /></p>
        `
      }
    </div>
  `;
}

function AttachDialog({ node, onAttached, onClose }) {
  const attaching = useAction(async ({ url, key }) => {
    await command("attach", node.id, { url: url.trim(), key: key.trim() });
    onAttached();
    onClose();
  });
  return html`
    <${Dialog} title="Attach an engine to ${node.name}" onClose=${onClose}>
      <p>Ollama, llama.cpp, LM Studio, vLLM or any OpenAI-compatible server. Every machine then offers its models.</p>
      <${Form} class="stack" onSubmit=${attaching.run}>
        <${Field} label="Its address, as ${node.name} reaches it">
          <input
            name="url"
            inputmode="url"
            defaultValue="http://127.0.0.1:11434"
            autocomplete="off"
            autofocus
            required
          />
        <//>
        <${Field} label="Its API key, if it needs one"><input name="key" type="password" autocomplete="off" /><//>
        <${Problem} error=${attaching.error} />
        <button class="primary" aria-disabled=${attaching.busy}>Attach</button>
      <//>
    <//>
  `;
}
