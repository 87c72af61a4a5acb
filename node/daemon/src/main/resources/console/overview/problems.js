// SPDX-License-Identifier: Apache-2.0
// Shows what is wrong now, with remedies.
import { read } from "../api/client.js";
import { count } from "../ui/format.js";
import { html, useState } from "../ui/preact.js";
import { link } from "../ui/route.js";
import { Notices, WithCode } from "../ui/widgets.js";

const TONES = { critical: "bad", warning: "warn", info: "info" };
const SHOWN_PROBLEMS = 8;
const MAX_PROBLEMS = 2000;

/** Reads the problems of one kind, or of all. Firing alerts are among them. */
export const readProblems = (kind = undefined) =>
  read("admin/v1/problems", { query: { summary: true, with_alerts: true, kind, limit: MAX_PROBLEMS } });

export const Severity = ({ severity }) => html`
  <span class="badge ${TONES[severity] ?? "muted"}">${severity}</span>
`;

const needingAction = (poll) => poll.data?.problems.filter(({ severity }) => severity !== "info") ?? [];

/** Returns the address of the view that shows a problem's subject, if there is one. */
function subjectLink({ kind, subject, count: grouped }) {
  if (grouped) return link("overview", { problem: kind });
  if (kind === "latency" || kind === "errors") return link("overview", { model: subject, hours: 1 });
  if (kind.startsWith("upgrade-")) return link("upgrade");
  if (kind === "drift") return link("drift", { model: subject.replace(/\/(in|out)put$/, "") });
  if (/^(model-(down|short)|rollout|version)/.test(kind)) return link("models", { model: subject });
  if (/^(node|site)-/.test(kind)) return link("mesh", { filter: subject });
  return kind.startsWith("pipeline-") ? link("pipelines", { name: subject.split("/")[0] }) : undefined;
}

function ProblemItem({ problem }) {
  const href = subjectLink(problem);
  return html`
    <li>
      <${Severity} severity=${problem.severity} />
      <div>
        <p>
          <strong>
            ${
              href
                ? html`
                    <a href=${href}>${problem.subject}</a>
                  `
                : problem.subject
            }
          </strong>
          <${WithCode} text=${": " + problem.summary} />
        </p>
        <p class="muted"><${WithCode} text=${"→ " + problem.remedy} /></p>
      </div>
    </li>
  `;
}

/** `stale` is true if the node has not answered since it listed them. */
export function Problems({ problems, missing, kind, stale }) {
  const [limit, setLimit] = useState(SHOWN_PROBLEMS);
  const when = stale ? "when the node last answered" : "now";
  const calm = html`
    <h2 class="status ${stale || missing.length ? "warn" : "good"}">
      ${`No problems ${kind ? "of this kind " : ""}${missing.length ? "in the parts that answered" : when}`}
    </h2>
  `;
  return html`
    <section class="card" aria-label="Problems">
      ${
        problems.length === 0
          ? calm
          : html`
              <h2>${count(problems.length, "problem")} ${when}</h2>
              <ol class="problems">
                ${problems.slice(0, limit).map(
                  (problem) => html`
                    <${ProblemItem} problem=${problem} />
                  `,
                )}
              </ol>
            `
      }
      ${
        problems.length > limit &&
        html`
          <button onClick=${() => setLimit(Infinity)}>Show all ${problems.length}</button>
        `
      }
      ${
        kind &&
        html`
          <a href=${link("overview")}>Only ${kind} is listed. Show all kinds</a>
        `
      }
      <${Notices} tone="muted" texts=${missing.map((part) => `Unknown: ${part}`)} />
    </section>
  `;
}

/** Names the worst problem above the views that do not list them. */
export function ProblemBanner({ poll }) {
  const [worst, ...others] = needingAction(poll);
  if (!worst) return null;
  return html`
    <p class="notice ${TONES[worst.severity]}" aria-label="Worst problem">
      <span>
        ${poll.error && "When the node last answered: "}
        <strong>${worst.subject}</strong>
        <${WithCode} text=${": " + worst.summary} />
      </span>
      <a href=${link("overview")}>${others.length ? `All ${others.length + 1} problems` : "Remedy"}</a>
    </p>
  `;
}
