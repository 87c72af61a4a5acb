// SPDX-License-Identifier: Apache-2.0
// The page of one model: its versions with their holders, its rollout and its placement.
import { OperatorHint } from "../keys/view.js";
import { RolloutCard } from "../rollouts/card.js";
import { RolloutStart } from "../rollouts/start.js";
import { html } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { isAttached } from "./catalogue.js";
import { PlacementCard, PlacementLinks } from "./placement.js";
import { Version } from "./version.js";

export function ModelDetails({ model, nodes, placement }) {
  const { name, replicas, state, placements, minimum, rollout, targets, fallbacks } = model;
  const stored = !replicas.every(isAttached);
  const versions = [...Map.groupBy(replicas, ({ version }) => version)];
  return html`
    <a href=${link("models")}>← All models</a>
    <section class="card model" aria-label=${name}>
      <div class="row spread">
        <div class="row">
          <h2>${name}</h2>
          <span class="status ${state.tone}">${state.text}</span>
        </div>
        <div class="row">
          <a href=${link("overview", { model: name })}>Graphs</a>
          <a href=${link("try", { model: name })}>Try it</a>
          <a href=${link("why", { model: name })}>Why</a>
          <a href=${link("drift", { model: name })}>Drift</a>
          ${
            stored &&
            rollout?.phase !== "RUNNING" &&
            html`
              <${RolloutStart} model=${name} versions=${versions.map(([version]) => version)} />
            `
          }
        </div>
      </div>
      ${
        placements.length > 0 &&
        html`
          <p class="muted">
            ${"Placed by "}
            <${PlacementLinks} names=${placements} />
            , with a minimum of ${minimum}.
          </p>
        `
      }
      ${
        fallbacks.length > 0 &&
        html`
          <p class="muted">If no holder can begin in time, requests fall back to ${fallbacks.join(", then ")}.</p>
        `
      }
      ${versions.map(
        ([version, own]) => html`
          <${Version}
            key=${version}
            replicas=${own}
            current=${version === model.current_version}
            neededCopies=${version === model.waiting_version && model.needed_copies}
            modelRate=${model.rate}
            nodes=${nodes}
          />
        `,
      )}
      ${
        stored &&
        html`
          <${OperatorHint} task="load and unload models" />
        `
      }
    </section>
    ${
      rollout &&
      html`
        <${RolloutCard} rollout=${rollout} />
      `
    }
    ${
      targets.length > 0 &&
      html`
        <${PlacementCard} placement=${placement} targets=${targets} />
      `
    }
  `;
}
