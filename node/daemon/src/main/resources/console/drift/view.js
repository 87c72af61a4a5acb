// SPDX-License-Identifier: Apache-2.0
// The Drift view: whether the inputs and outputs of each model still look like their reference, and what moved.
import { readPatiently } from "../api/client.js";
import { count, number, shellWord, shortTime } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Copyable, Meter, Notices } from "../ui/widgets.js";

const TONES = { drifting: "bad", steady: "good" };

/** A bar is full at this score, so its middle is the threshold. */
const FULL_SCORE = 2;

const sideOf = ({ subject }) => (subject.output ? "outputs" : "inputs");
const isScored = ({ state }) => state in TONES;

const Score = ({ score }) => html`
  <${Meter} share=${score / FULL_SCORE} text=${Number(score).toFixed(1)} tone=${score > 1 ? "bad" : ""} />
`;

const COLUMNS = [
  {
    title: "Model",
    cell: ({ subject: { model } }) => html`
      <a href=${link("drift", { model })}>${model}</a>
    `,
    sortBy: ({ subject }) => subject.model,
  },
  { title: "Version", cell: ({ subject }) => subject.version },
  { title: "Data", cell: sideOf },
  { title: "Site", cell: ({ site }) => site || "–" },
  {
    title: "State",
    cell: ({ state }) => html`
      <span class="status ${TONES[state] ?? "muted"}">${state}</span>
    `,
  },
  { title: "Score", cell: (status) => (isScored(status) ? Score(status) : "–"), sortBy: ({ score }) => score },
  {
    title: "Reference",
    cell: (status) => (status.reference_from_file ? "a file" : count(status.reference_requests, "request")),
  },
  { title: "Updated", cell: ({ updated_millis }) => shortTime(updated_millis) },
];

const FEATURE_COLUMNS = [
  {
    title: "Feature",
    cell: ({ name }) => html`
      <p>${name}</p>
    `,
  },
  { title: "Score", cell: Score },
  { title: "Measure", cell: ({ measure }) => measure },
  { title: "Reference", cell: ({ reference }) => number(reference) },
  { title: "Recent", cell: ({ recent }) => number(recent) },
];

const numbered = (items) => items.map((item, id) => ({ ...item, id }));

function Features({ status }) {
  const { subject, site, state, features, withheld } = status;
  const title = `The ${sideOf(status)} of ${subject.model} v${subject.version}${site && ` at ${site}`}`;
  const reset = ["rhizome drift reset", shellWord(subject.model), site && `--site ${shellWord(site)}`];
  return html`
    <section class="card" aria-label=${title}>
      <h2>${title}</h2>
      <${Table}
        label="Features"
        columns=${FEATURE_COLUMNS}
        rows=${numbered(features)}
        empty=${withheld ? "A route keeps the features at that site. Open a console there." : "No feature has moved."}
      />
      ${
        state === "drifting" &&
        html`
          <p class="muted">If the change is intended, learn the reference again:</p>
          <${Copyable} label="command" text=${reset.join(" ").trim()} />
        `
      }
    </section>
  `;
}

export function DriftView({ parameters: { model } }) {
  const poll = usePoll(() => readPatiently("admin/v1/drift", { model }), model, SLOW_POLL_MILLIS);
  const show = ({ statuses, missing }) => html`
    <${Notices} texts=${missing.map((site) => `Unknown: ${site}`)} />
    <section class="card">
      <${Table}
        label="Drift"
        columns=${COLUMNS}
        rows=${numbered(statuses)}
        descendingBy="Score"
        empty="No requests have been sampled yet. The first 400 of each model become its reference."
      />
    </section>
    ${statuses
      .filter((status) => (model ? isScored(status) : status.state === "drifting"))
      .map(
        (status) => html`
          <${Features} status=${status} />
        `,
      )}
  `;
  return html`
    <${Heading} title="Drift" summary="Above a score of 1, recent data differs from the reference." poll=${poll} />
    ${
      model &&
      html`
        <a href=${link("drift")}>← All models</a>
      `
    }
    <${Polled} poll=${poll} show=${show} />
  `;
}
