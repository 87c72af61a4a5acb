// SPDX-License-Identifier: Apache-2.0
// Records and shows the path of a request, with the routing decision just before it.
import { read } from "../api/client.js";
import { dateTime, latency } from "../ui/format.js";
import { html } from "../ui/preact.js";
import { Problem } from "../ui/widgets.js";
import { chosenHolder, DecisionChart } from "../why/chart.js";
import { Timing } from "./timing.js";

/** Asks for an explanation, then runs `send`. A client key alone may send but gets no explanation. */
export async function traced(model, bytes, send) {
  const explained = await read("admin/v1/explain", { query: { model, bytes } }).then(
    (explanation) => ({ explanation }),
    (explainError) => ({ explainError }),
  );
  const sentAt = Date.now();
  const start = performance.now();
  const answer = await send();
  return { ...answer, ...explained, asked: model, sentAt, elapsedMicros: (performance.now() - start) * 1000 };
}

export const isFallback = ({ answeredBy, explanation }) =>
  explanation?.fallbacks?.some(({ model }) => model === answeredBy.model);

/** Names the model that answered, with its version or its weights. */
export function describeAnswerer(trace) {
  const { model, version, weights } = trace.answeredBy;
  const parts = [model, weights ? `with the weights ${weights}` : version && `version ${version}`];
  return model && parts.filter(Boolean).join(" ") + (isFallback(trace) ? `, as the fallback for ${trace.asked}` : "");
}

export function Trace({ trace, mesh }) {
  const { path, timing, requestId, explanation, explainError, sentAt, elapsedMicros } = trace;
  const differs =
    explanation && path.length > 0 && !isFallback(trace) && chosenHolder(explanation)?.name !== path.at(-1);
  const role = (i) => (i === path.length - 1 ? "ran the model" : i === 0 ? "entry node" : "forwarded");
  return html`
    <section class="card" aria-label="Path">
      <div class="row spread">
        <h2>Path</h2>
        <span class="muted">${latency(elapsedMicros)} in all · ${dateTime(sentAt)}</span>
      </div>
      <ol class="path">
        <li>
          <div>
            <strong>browser</strong>
            <small>sent the request</small>
          </div>
        </li>
        ${path.map(
          (name, i) => html`
            <li>
              <div>
                <strong>${name}</strong>
                <small>${role(i)}</small>
              </div>
            </li>
          `,
        )}
      </ol>
      <p class="muted">
        ${trace.answeredBy.model && `Answered by ${describeAnswerer(trace)}. `}${requestId && `Request id: ${requestId}`}
      </p>
      <${Timing} timing=${timing} elapsedMicros=${elapsedMicros} />
      ${
        explanation &&
        html`
          <p class="muted">The estimates below date from just before the request.</p>
        `
      }
      ${
        differs &&
        html`
          <p class="notice warn">
            The request ran on another node than predicted. Random choices, new load, retries and tenant rules can cause
            that.
          </p>
        `
      }
    </section>
    ${
      explanation
        ? html`
            <${DecisionChart} explanation=${explanation} mesh=${mesh} />
          `
        : html`
            <${Problem} error=${!explainError.needsKey && explainError} />
          `
    }
  `;
}
