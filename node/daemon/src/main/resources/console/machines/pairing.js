// SPDX-License-Identifier: Apache-2.0
// The dialog that makes a pairing code, and follows it until a machine has used it.
import { newProposalId, signPlan } from "../api/changes.js";
import { read } from "../api/client.js";
import { Dialog } from "../ui/dialog.js";
import { duration, shellWord } from "../ui/format.js";
import { html, useEffect } from "../ui/preact.js";
import { useAction, usePoll } from "../ui/requests.js";
import { Copyable, Notices, Problem } from "../ui/widgets.js";

/** The dialog shows its last code again while that is open, so closing it does not lose the way to withdraw it. */
let lastCode;

/** The node keeps the signed proposals, and commits those that the machine with the code asks for. */
async function makeCode() {
  if (lastCode && (await followCode(lastCode.id)).state === "OPEN") return lastCode;
  const { plans, ...secrets } = await read("admin/v1/pairing/plan");
  const proposals = await Promise.all(plans.map((plan) => signPlan(newProposalId(), plan)));
  lastCode = await read("admin/v1/pairing/codes", { json: { ...secrets, proposals } });
  return lastCode;
}

const followCode = (id) =>
  read("admin/v1/pairing/code", { query: { id } }).catch((error) =>
    error.status === 404 ? { state: "EXPIRED" } : Promise.reject(error),
  );

function outcomeOf({ state, machine }) {
  return {
    JOINED: { tone: "good", text: `${machine} has joined the mesh.` },
    CONNECTED: { tone: "good", text: `${machine} can now use the models.` },
    SPOILED: { tone: "bad", text: "Somebody tried a wrong code, so this one has ended." },
    EXPIRED: { tone: "warn", text: "The code has ended." },
  }[state];
}

export function PairingDialog({ onClose }) {
  const making = useAction(makeCode);
  useEffect(() => {
    making.run();
  }, []);
  return html`
    <${Dialog} title="Add a machine" closeText="Close" onClose=${onClose}>
      <${Problem} error=${making.error} />
      ${
        making.busy &&
        html`
          <p class="empty">Making a code…</p>
        `
      }
      ${
        making.data &&
        html`
          <${Code} made=${making.data} onNext=${making.run} />
        `
      }
    <//>
  `;
}

function Code({ made, onNext }) {
  const poll = usePoll(() => followCode(made.id), made.id);
  const withdrawing = useAction(async () => {
    await read("admin/v1/pairing/withdraw", { json: { id: made.id } });
    poll.refresh();
  });
  const now = poll.data ?? made;
  const outcome = outcomeOf(now);
  if (outcome)
    return html`
      <${Notices} tone=${outcome.tone} texts=${[outcome.text]} />
      <button onClick=${onNext}>Make another code</button>
    `;
  return html`
    <p>Install Rhizome on the other machine, and run one of these there.</p>
    <h3>To share its models, and use those of the mesh</h3>
    <${Copyable} label="join command" text="rhizome join ${shellWord(made.code)}" />
    <h3>Only to use the models</h3>
    <${Copyable} label="connect command" text="rhizome connect ${shellWord(made.code)}" />
    <p class="muted">
      ${`The code works once, and ends in ${duration(now.seconds_left * 1000)}. On another network, add `}
      <code>${made.address}</code>
      ${" after it."}
    </p>
    <button aria-disabled=${withdrawing.busy} onClick=${withdrawing.run}>Withdraw the code</button>
    <${Problem} error=${withdrawing.error ?? poll.error} />
  `;
}
