// SPDX-License-Identifier: Apache-2.0
// The Overview: the problems of now, then the outages, requests and failures of a span of time.
import { EventTable } from "../events/view.js";
import { Failures } from "../history/failures.js";
import { Graphs } from "../history/graphs.js";
import { Outages } from "../history/outages.js";
import { readHistory } from "../history/queries.js";
import { ScopeControls, scopeOf } from "../history/scope.js";
import { SlowRequests } from "../history/slow-requests.js";
import { Totals } from "../history/totals.js";
import { Use } from "../history/use.js";
import { Heading, Polled } from "../ui/page.js";
import { html } from "../ui/preact.js";
import { MEDIUM_POLL_MILLIS, SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link, navigate } from "../ui/route.js";
import { Choice } from "../ui/widgets.js";
import { Problems, readProblems } from "./problems.js";

const LATEST_EVENTS = 8;

const ProblemsNow = ({ poll, kind }) => html`
  <${Polled}
    poll=${poll}
    show=${(data) => html`
      <${Problems} ...${data} kind=${kind} stale=${Boolean(poll.error)} />
    `}
  />
`;

const ProblemsOfKind = ({ kind }) => html`
  <${ProblemsNow} poll=${usePoll(() => readProblems(kind), kind, MEDIUM_POLL_MILLIS)} kind=${kind} />
`;

export function OverviewView({ mesh, problems, parameters }) {
  const history = usePoll(() => readHistory(scopeOf(parameters)), scopeOf(parameters), SLOW_POLL_MILLIS);
  const { by = "site", model = "" } = parameters;
  const set = (name) => (value) => navigate("overview", { ...parameters, [name]: value });
  const held = mesh.data?.modelNames ?? [];
  const models = [...new Set([...held, model])].filter(Boolean).sort();
  const show = ({ answer, outages, events }) => html`
    <${Graphs} answer=${answer} by=${by} outages=${outages} />
    <div class="halves">
      <${Outages} outages=${outages} parameters=${parameters} />
      <${Failures} answer=${answer} parameters=${parameters} />
    </div>
    <${Totals} answer=${answer} />
    <${Use} scope=${scopeOf(parameters)} />
    ${
      mesh.data &&
      html`
        <${SlowRequests} mesh=${mesh.data} scope=${scopeOf(parameters)} />
      `
    }
    <section class="card">
      <div class="row spread">
        <h2>Latest events</h2>
        <a href=${link("events", parameters)}>All events</a>
      </div>
      <${EventTable} events=${events.slice(-LATEST_EVENTS)} />
    </section>
  `;
  return html`
    <${Heading} title="Overview" summary=${mesh.data && `As ${mesh.data.self.name} sees it.`} poll=${problems} />
    <${parameters.problem ? ProblemsOfKind : ProblemsNow} poll=${problems} kind=${parameters.problem} />
    <${ScopeControls}
      view="overview"
      parameters=${parameters}
      mesh=${mesh.data}
      reports=${history.data?.answer.reports}
    >
      <${Choice} label="Model" options=${[["", "all"], ...models]} value=${model} onChoose=${set("model")} />
      <${Choice} label="Lines by" options=${["site", "region", "model"]} value=${by} onChoose=${set("by")} />
    <//>
    <${Polled} poll=${problems.error ? { data: history.data } : history} show=${show} />
  `;
}
