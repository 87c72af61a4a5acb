// SPDX-License-Identifier: Apache-2.0
// The Machines view, the first page of a small mesh: what is wrong, the machines, and how to use their models.
import { useKeys } from "../keys/store.js";
import { OperatorHint } from "../keys/view.js";
import { Problems } from "../overview/problems.js";
import { DialogButton } from "../ui/dialog.js";
import { count, includesText } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useState } from "../ui/preact.js";
import { Notices, Search } from "../ui/widgets.js";
import { MachineCard } from "./card.js";
import { ClientSetup } from "./clients.js";
import { PairedCard, pairedComputers } from "./paired.js";
import { PairingDialog } from "./pairing.js";

/** Each card asks its machine for the engines, so a fleet shows only some at a time. */
const MAX_CARDS = 12;

const ONE_OPERATOR_KEY =
  "The mesh has one operator key, and nobody can manage it if that is lost. " +
  "Run `rhizome operator recovery-code`, and write the code down.";

function summarise({ nodes }) {
  const up = nodes.filter((node) => node.up);
  const models = new Set(up.flatMap((node) => node.info.models.map(({ name }) => name)));
  return `${up.length} of ${nodes.length} up · ${count(models.size, "model")}`;
}

export function MachinesView({ mesh, problems }) {
  const { operator } = useKeys();
  const show = (data) => html`
    ${
      problems.data?.problems.length > 0 &&
      html`
        <${Problems} ...${problems.data} stale=${Boolean(problems.error)} />
      `
    }
    <${Notices} tone="muted" texts=${operator && data.self.report?.status.operators === 1 ? [ONE_OPERATOR_KEY] : []} />
    <div class="with-clients">
      <${Machines} mesh=${data} />
      <${ClientSetup} />
    </div>
  `;
  return html`
    <${Heading} title="Machines" summary=${mesh.data && summarise(mesh.data)} poll=${mesh} />
    <${Polled} poll=${mesh} show=${show} />
  `;
}

function Machines({ mesh }) {
  const { operator } = useKeys();
  const [search, setSearch] = useState("");
  const found = [mesh.self, ...mesh.nodes.filter((node) => node !== mesh.self)].filter(({ name, site }) =>
    includesText([name, site], search),
  );
  const pair = (close) => html`
    <${PairingDialog} onClose=${close} />
  `;
  return html`
    <div class="stack">
      ${
        (mesh.nodes.length > MAX_CARDS || search) &&
        html`
          <${Search} label="Search machines" placeholder="Name or site" value=${search} onSearch=${setSearch} />
        `
      }
      ${found.slice(0, MAX_CARDS).map(
        (node) => html`
          <${MachineCard} key=${node.id} node=${node} mesh=${mesh} />
        `,
      )}
      ${
        found.length > MAX_CARDS &&
        html`
          <p class="muted">Search to see the other ${found.length - MAX_CARDS}.</p>
        `
      }
      ${pairedComputers(mesh)
        .filter(({ name }) => includesText([name], search))
        .map(
          (computer) => html`
            <${PairedCard} key=${computer.key_id} computer=${computer} />
          `,
        )}
      ${
        operator &&
        html`
          <${DialogButton} text="Add a machine" primary show=${pair} />
        `
      }
      <${OperatorHint} task="add machines and attach engines" />
    </div>
  `;
}
