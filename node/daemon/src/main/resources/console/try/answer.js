// SPDX-License-Identifier: Apache-2.0
// Shows a model's outputs in the form that suits its task, and as raw tensors.
import { BoxedImage } from "../ui/boxed-image.js";
import { html } from "../ui/preact.js";
import { Meter } from "../ui/widgets.js";

const MAX_SHOWN_ELEMENTS = 64;

const dot = (a, b) => a.reduce((total, value, i) => total + value * b[i], 0);
const cosine = (a, b) => dot(a, b) / Math.sqrt(dot(a, a) * dot(b, b));

/** Returns one entry for each input of the batch, or undefined if the output is absent or has another datatype. */
function rowsOf(outputs, name, datatype = "BYTES") {
  const output = outputs.find((each) => each.name === name && each.datatype === datatype);
  if (!output) return undefined;
  const width = output.data.length / output.shape[0];
  return Array.from({ length: output.shape[0] }, (_, i) => output.data.slice(i * width, (i + 1) * width));
}

/** Parses "score:index" or "score:index:label". */
function parseClass(element) {
  const [score, index, ...label] = element.split(":");
  return { label: label.join(":") || index, score };
}

/** Returns a list of `{label, text, score, box}` for each input. Unknown tasks have no lists. */
function findingsOf(outputs) {
  const classes = rowsOf(outputs, "classification");
  if (classes) return classes.map((row) => row.map(parseClass));
  const lists = rowsOf(outputs, "detections") ?? rowsOf(outputs, "entities");
  if (lists) return lists.map(([json]) => JSON.parse(json));
  const scores = rowsOf(outputs, "score", "FP32");
  const texts = rowsOf(outputs, "answer") ?? rowsOf(outputs, "text");
  if (texts) return texts.map(([label], i) => (label ? [{ label, score: scores?.[i][0] }] : []));
  if (scores) return scores.map(([score]) => [{ label: "score", score }]);
  const vectors = rowsOf(outputs, "embedding", "FP32") ?? [];
  return vectors.map((vector, i) => [
    i === 0
      ? { label: `${vector.length} dimensions` }
      : { label: "similarity to the first", score: cosine(vectors[0], vector) },
  ]);
}

function describeTensor({ name, datatype, shape, data }) {
  const values = data.slice(0, MAX_SHOWN_ELEMENTS).join(", ");
  return `${name} ${datatype}[${shape}]\n${values}${data.length > MAX_SHOWN_ELEMENTS ? ", …" : ""}`;
}

export function Answer({ request, outputs, cut = "" }) {
  const cutRows = cut.split(",");
  const findings = findingsOf(outputs);
  const group = (list, i) => html`
    <div>
      ${
        request.texts &&
        html`
          <p class="muted">${request.texts[i]}</p>
        `
      }
      ${
        list.length
          ? list.map(
              (finding) => html`
                <${Finding} ...${finding} />
              `,
            )
          : "Nothing was found."
      }
      ${
        cutRows.includes(String(i)) &&
        html`
          <p class="warn">${request.texts ? "The model read only a part of this text." : "There are more objects."}</p>
        `
      }
    </div>
  `;
  return html`
    <div class="answer">
      ${
        request.body.type.startsWith("image/") &&
        html`
          <${BoxedImage} label=${request.body.name} blob=${request.body} findings=${findings[0] ?? []} />
        `
      }
      <div class="stack">${findings.map(group)}</div>
    </div>
    <details open=${findings.length === 0}>
      <summary>Tensors</summary>
      <pre>${outputs.map(describeTensor).join("\n\n")}</pre>
    </details>
  `;
}

function Finding({ label, text, score }) {
  return html`
    <p class="finding row spread">
      <strong>${text ? `${text} (${label})` : label}</strong>
      ${
        score !== undefined &&
        html`
          <${Meter} share=${Number(score)} text=${Number(score).toFixed(3)} />
        `
      }
    </p>
  `;
}
