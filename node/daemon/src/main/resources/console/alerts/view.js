// SPDX-License-Identifier: Apache-2.0
// The Alerts view: open alerts, who was told of them, and silences.
import { read } from "../api/client.js";
import { OperatorHint } from "../keys/view.js";
import { Severity } from "../overview/problems.js";
import { PlanButton } from "../policy/plan-button.js";
import { planReplacement } from "../policy/replacement.js";
import { shortTime } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Notices, WithCode } from "../ui/widgets.js";

const SILENCE_HOURS = 4;

/** The alert's full name has its kind and severity, so a worse alert of the same subject is still sent. */
function planSilence({ full_name, problem: { subject, site } }) {
  const now = Date.now();
  const until = new Date(now + SILENCE_HOURS * 3_600_000).toISOString();
  const spec = { alert: full_name, subject: subject || undefined, site: site || undefined, until };
  return read("admin/v1/policy/plan", {
    json: { yaml: JSON.stringify({ kind: "Silence", name: `silence-${now}`, spec }) },
  });
}

async function planEnd({ name }) {
  return planReplacement(await read("admin/v1/policy"), { kind: "Silence", name, body: null, yaml: null });
}

function Delivery({ firing, silenced_by, receivers, delivered_to }) {
  if (silenced_by)
    return html`
      <span class="status muted">silenced</span>
    `;
  if (!firing)
    return html`
      <span class="status muted">pending</span>
    `;
  if (receivers.length === 0)
    return html`
      <span class="status warn">no receiver</span>
    `;
  return receivers.map((name) =>
    delivered_to.includes(name)
      ? html`
          <div class="status good">sent to ${name}</div>
        `
      : html`
          <div class="status warn">not yet at ${name}</div>
        `,
  );
}

const ALERT_COLUMNS = [
  {
    title: "Alert",
    cell: ({ problem }) => html`
      <p>
        <strong>${problem.subject}</strong>
        <${WithCode} text=${": " + problem.summary} />
      </p>
    `,
  },
  {
    title: "Severity",
    cell: ({ problem }) => html`
      <${Severity} severity=${problem.severity} />
    `,
  },
  { title: "Rule", cell: ({ rule }) => rule },
  { title: "Region", cell: ({ region }) => region || "–" },
  { title: "Since", cell: ({ since_millis }) => shortTime(since_millis), sortBy: ({ since_millis }) => since_millis },
  { title: "State", cell: Delivery },
  {
    title: "",
    cell: (alert) =>
      !alert.silenced_by &&
      html`
        <${PlanButton} text="Silence for ${SILENCE_HOURS} h" makePlan=${() => planSilence(alert)} />
      `,
  },
];

const SILENCE_COLUMNS = [
  {
    title: "Silence",
    cell: ({ name }) => html`
      <a href=${link("policy", { kind: "Silence", name })}>${name}</a>
    `,
  },
  {
    title: "Covers",
    cell: ({ alert, subject, site }) => html`
      <p>${[alert, subject, site].filter(Boolean).join(" · ") || "all alerts"}</p>
    `,
  },
  { title: "Until", cell: ({ until_millis }) => shortTime(until_millis) },
  {
    title: "Reason",
    cell: ({ reason }) => html`
      <p>${reason || "–"}</p>
    `,
  },
  {
    title: "",
    cell: (silence) => html`
      <${PlanButton} text="End" makePlan=${() => planEnd(silence)} />
    `,
  },
];

const idOf = ({ rule, region, problem: { kind, subject, site, severity } }) =>
  [rule, region, kind, subject, site, severity].join("\n");

function showAlerts({ alerts, silences, receivers, missing }) {
  return html`
    ${
      receivers.length === 0 &&
      html`
        <p class="notice warn">Nobody is told of problems. Add a Receiver to policy to turn alerts on.</p>
      `
    }
    <${Notices} texts=${missing.map((owner) => `Unknown: ${owner}`)} />
    <section class="card">
      <div class="row spread">
        <h2>Open alerts</h2>
        <a href=${link("events", { search: "alert-" })}>Past alerts</a>
      </div>
      <${Table}
        label="Alerts"
        columns=${ALERT_COLUMNS}
        rows=${alerts.map((alert) => ({ ...alert, id: idOf(alert) }))}
        empty="No alert is open."
      />
      ${
        alerts.length > 0 &&
        html`
          <${OperatorHint} task="silence alerts" />
        `
      }
    </section>
    <section class="card">
      <h2>Silences</h2>
      <${Table}
        label="Silences"
        columns=${SILENCE_COLUMNS}
        rows=${silences.map((silence) => ({ ...silence, id: silence.name }))}
        empty="No alert is silenced."
      />
    </section>
  `;
}

export function AlertsView() {
  const poll = usePoll(() => read("admin/v1/alerts"), null, MEDIUM_POLL_MILLIS);
  const receivers = poll.data?.receivers.join(", ");
  return html`
    <${Heading} title="Alerts" summary=${receivers && `Receivers: ${receivers}.`} poll=${poll} />
    <${Polled} poll=${poll} show=${showAlerts} />
  `;
}
