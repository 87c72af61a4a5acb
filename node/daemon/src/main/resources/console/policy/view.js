// SPDX-License-Identifier: Apache-2.0
// The Policy view: resources, their history, and the operator's changes.
import { read } from "../api/client.js";
import { useKeys } from "../keys/store.js";
import { OperatorHint } from "../keys/view.js";
import { readDraft } from "../ui/drafts.js";
import { count, duration, shortId } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { usePoll } from "../ui/requests.js";
import { ChangeDialog } from "./change-dialog.js";
import { resourceName } from "./difference.js";
import { History } from "./history.js";
import { findResource, planReplacement } from "./replacement.js";
import { ResourceIndex } from "./resource-index.js";
import { ResourceState } from "./resource-state.js";

const EXAMPLE = "kind: Site\nname: edge-1\nspec:\n  tier: edge\n  region: eu\n";

async function readPolicy() {
  const [policy, status] = await Promise.all([read("admin/v1/policy"), read("admin/v1/policy/status")]);
  return { ...policy, status };
}

function summarise({ version, status: { role, leader, voters, age_millis } }, mesh) {
  // A node without a vote is not told who leads.
  const unled = role === "FOLLOWER" ? "" : ", no leader";
  const leadership = leader ? `, led by ${mesh?.byId.get(leader)?.name ?? shortId(leader)}` : unled;
  const age = typeof age_millis === "number" ? `confirmed ${duration(age_millis)} ago` : "not confirmed yet";
  return `Version ${version}, ${age} · ${count(voters.length, "voter")}${leadership}`;
}

/** Adds the version line, with which an edit fails if the resource has changed meanwhile. */
const withVersion = ({ yaml, version }) => yaml.replace(/^spec:/m, `version: ${version}\nspec:`);

export function PolicyView({ mesh, parameters }) {
  const [draft, setDraft] = useState();
  const [applied, setApplied] = useState();
  const poll = usePoll(readPolicy, { applied });
  return html`
    <${Heading} title="Policy" summary=${poll.data && summarise(poll.data, mesh.data)} poll=${poll} />
    ${
      applied &&
      html`
        <p class="notice good" role="status">Applied as version ${applied}.</p>
      `
    }
    <${Polled}
      poll=${poll}
      show=${(policy) => html`
        <${Resources} policy=${policy} wanted=${parameters} onDraft=${setDraft} />
      `}
    />
    ${
      draft &&
      html`
        <${ChangeDialog} draft=${draft} onApplied=${setApplied} onClose=${() => setDraft(null)} />
      `
    }
  `;
}

function Resources({ policy, wanted, onDraft }) {
  const { operator } = useKeys();
  const selected = findResource(policy, wanted);
  const edit = (text, yaml, name) =>
    operator &&
    html`
      <button onClick=${() => onDraft({ yaml, name })}>${text}</button>
    `;
  const hasDraft = (name) => readDraft(`policy:${name}`) !== null;
  const drafts = [
    hasDraft("new") && edit("Continue the draft of a new resource", EXAMPLE, "new"),
    ...policy.resources
      .filter((each) => hasDraft(resourceName(each)))
      .map((each) => edit(`Continue the draft of ${resourceName(each)}`, withVersion(each), resourceName(each))),
  ];
  const replace = (text, change) =>
    operator &&
    html`
      <button onClick=${() => onDraft({ plan: planReplacement(policy, change) })}>${text}</button>
    `;
  const restore = (change) =>
    change.body && change.body !== findResource(policy, change)?.body && replace("Restore", change);
  return html`
    <div class="with-index">
      <section class="card">
        <div class="row spread">
          <h2>Resources</h2>
          ${edit("New", EXAMPLE, "new")}
        </div>
        ${drafts}
        <${ResourceIndex} resources=${policy.resources} selected=${selected} />
        <${OperatorHint} task="change policy" />
      </section>
      <div class="stack">
        ${
          selected &&
          html`
            <section class="card">
              <div class="row spread">
                <h2>${resourceName(selected)}</h2>
                <span class="row">
                  ${edit("Edit", withVersion(selected), resourceName(selected))}
                  ${replace("Delete", { ...selected, body: null, yaml: null })}
                </span>
              </div>
              <pre>${selected.yaml}</pre>
            </section>
          `
        }
        ${
          selected &&
          html`
            <${ResourceState} resource=${selected} />
          `
        }
        <${History}
          key=${resourceName(wanted)}
          kind=${wanted.kind}
          name=${wanted.name}
          policyVersion=${policy.version}
          actionsFor=${restore}
        />
      </div>
    </div>
  `;
}
