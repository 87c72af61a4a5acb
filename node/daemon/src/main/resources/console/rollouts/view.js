// SPDX-License-Identifier: Apache-2.0
// The Rollouts view: all rollouts, the running ones first.
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { Notices } from "../ui/widgets.js";
import { RolloutCard, useRollouts } from "./card.js";

const PHASES = ["RUNNING", "REVERTED", "COMPLETED"];

function showRollouts({ rollouts, warnings }) {
  const sorted = rollouts.toSorted((a, b) => PHASES.indexOf(a.phase) - PHASES.indexOf(b.phase));
  return html`
    <${Notices} texts=${warnings} />
    ${sorted.map(
      (rollout) => html`
        <${RolloutCard} key=${rollout.model} rollout=${rollout} />
      `,
    )}
    ${
      sorted.length === 0 &&
      html`
        <p class="card empty">There are no rollouts. Start one on a model's page, or with “rhizome rollout start”.</p>
      `
    }
  `;
}

export function RolloutsView() {
  const poll = useRollouts();
  return html`
    <${Heading} title="Rollouts" summary="New versions, wave by wave." poll=${poll} />
    <${Polled} poll=${poll} show=${showRollouts} />
  `;
}
