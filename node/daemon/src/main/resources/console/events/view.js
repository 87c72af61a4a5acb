// SPDX-License-Identifier: Apache-2.0
// The Events view: deaths, returns, moves, verdicts, alerts and changes of policy, newest first.
import { describeGap } from "../history/graphs.js";
import { readEvents } from "../history/queries.js";
import { ScopeControls, scopeOf } from "../history/scope.js";
import { dateTime, includesText } from "../ui/format.js";
import { Heading, Polled } from "../ui/page.js";
import { html, useEffect, useState } from "../ui/preact.js";
import { SLOW_POLL_MILLIS, usePoll } from "../ui/requests.js";
import { link } from "../ui/route.js";
import { Table } from "../ui/table.js";
import { Field, Notices, Search, WithCode } from "../ui/widgets.js";

function toneOf(kind) {
  if (/-(died|away|cut-off|reverted|fired)$/.test(kind)) return "bad";
  return /-(returned|reconnected|completed|resolved)$/.test(kind) ? "good" : "muted";
}

const COLUMNS = [
  { title: "Time", cell: ({ time_millis }) => dateTime(time_millis) },
  {
    title: "Kind",
    cell: ({ kind }) => html`
      <span class="badge ${toneOf(kind)}">${kind}</span>
    `,
  },
  { title: "Site", cell: ({ site }) => site || "–" },
  { title: "Seen by", cell: ({ observer }) => observer },
  {
    title: "Event",
    cell: ({ text }) => html`
      <p><${WithCode} text=${text} /></p>
    `,
  },
];

export function EventTable({ events }) {
  // The events' own ids have 64 bits, which JSON numbers do not keep.
  const rows = events.map((event, id) => ({ ...event, id })).reverse();
  return html`
    <${Table} label="Events" columns=${COLUMNS} rows=${rows} empty="There are no such events." />
  `;
}

export function EventsView({ mesh, parameters }) {
  const [search, setSearch] = useState(parameters.search ?? "");
  useEffect(() => setSearch(new URLSearchParams(location.hash.split("?")[1]).get("search") ?? ""), [parameters.search]);
  function find(text) {
    setSearch(text);
    location.replace(link("events", { ...parameters, search: text }));
  }
  const poll = usePoll(() => readEvents(scopeOf(parameters)), scopeOf(parameters), SLOW_POLL_MILLIS);
  const show = ({ events, truncated, missing }) => html`
    <${Notices} texts=${missing.map((gap) => `Missing: ${describeGap(gap)}`)} />
    ${
      truncated &&
      html`
        <p class="notice muted">Only the newest ${events.length} events are here. Choose a place to see older ones.</p>
      `
    }
    <section class="card">
      <${EventTable}
        events=${events.filter(({ kind, subject, site, text }) => includesText([kind, subject, site, text], search))}
      />
    </section>
  `;
  return html`
    <${Heading} title="Events" summary="The mesh keeps them for a week." poll=${poll} />
    <${ScopeControls} view="events" parameters=${parameters} mesh=${mesh.data}>
      <${Field} label="Search">
        <${Search} label="Search events" placeholder="Kind, name or text" value=${search} onSearch=${find} />
      <//>
    <//>
    <${Polled} poll=${poll} show=${show} />
  `;
}
