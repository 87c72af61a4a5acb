// SPDX-License-Identifier: Apache-2.0
// The span of time and the part of the mesh that a view covers, as parameters of its URL.
import { timeSpan } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { navigate } from "../ui/route.js";
import { Choice } from "../ui/widgets.js";

const HOUR_MILLIS = 3_600_000;
const DEFAULT_HOURS = "24";
const SPANS = [
  ["1", "last hour"],
  ["6", "last 6 hours"],
  ["24", "last 24 hours"],
  ["168", "last week"],
];

/** `from` and `to` are milliseconds since the epoch, and take precedence over `hours`. */
export function scopeOf({ hours = DEFAULT_HOURS, from, to, site, region, model }) {
  return { hours, from, to, site, region, model };
}

/** Returns the query that the routes for reports and events share. */
export function scopeQuery({ hours, from, to, site, region }) {
  return { site, region, from_millis: Number(from) || Date.now() - hours * HOUR_MILLIS, to_millis: Number(to) };
}

/** Lists the regions and sites as `region=NAME` and `site=NAME`, including the chosen one. */
function places(mesh, reports, chosen) {
  const all = [
    ...(mesh?.sites ?? []),
    ...(mesh?.siteReports ?? []),
    ...reports,
    chosen,
  ];
  return ["region", "site"].flatMap((level) =>
    [...new Set(all.map((each) => each[level]))]
      .filter(Boolean)
      .sort()
      .map((name) => [`${level}=${name}`, `${level} ${name}`]),
  );
}

export function ScopeControls({ view, parameters, mesh, reports = [], children }) {
  const { hours, from, to, site, region } = scopeOf(parameters);
  const spans = from ? [["", timeSpan(Number(from), Number(to) || Date.now())], ...SPANS] : SPANS;
  const chooseSpan = (value) => navigate(view, { ...parameters, hours: value, from: "", to: "" });
  function choosePlace(value) {
    const [level, name] = value.split(/=(.*)/);
    navigate(view, { ...parameters, site: "", region: "", [level]: name });
  }
  const place = site ? `site=${site}` : region ? `region=${region}` : "";
  return html`
    <div class="controls">
      <${Choice} label="Time" options=${spans} value=${from ? "" : hours} onChoose=${chooseSpan} />
      <${Choice}
        label="Place"
        options=${[["", "whole mesh"], ...places(mesh, reports, parameters)]}
        value=${place}
        onChoose=${choosePlace}
      />
      ${children}
    </div>
  `;
}
