// SPDX-License-Identifier: Apache-2.0
// The request forms. Each calls `onSend` with `{body}`, a Blob, and the text form adds its `texts`.
import { html } from "../ui/preact.js";
import { Field, Form } from "../ui/widgets.js";

const TEXT_LABELS = new Map([
  ["text", "Text, one sentence per line"],
  ["query", "Query"],
  ["question", "Question"],
]);
const MAX_EXAMPLE_ELEMENTS = 1024;

const jsonBlob = (text) => new Blob([text], { type: "application/json" });

export function formFor(inputs) {
  if (inputs.some(({ datatype }) => datatype !== "BYTES")) return TensorForm;
  if (inputs.every(({ name }) => TEXT_LABELS.has(name))) return TextForm;
  return inputs.length === 1 ? FileForm : TensorForm;
}

function FileForm({ inputs, onSend }) {
  const audio = inputs[0].name === "audio";
  function choose({ target }) {
    if (target.files[0]) onSend({ body: target.files[0] });
    target.value = ""; // Lets the user send the same file again.
  }
  return html`
    <label class="drop">
      <strong>Choose or drop ${audio ? "a recording" : "an image"}</strong>
      <span class="muted">${audio ? "WAV, MP3, M4A and others" : "PNG, JPEG, WebP, GIF or BMP"}</span>
      <input type="file" accept=${audio ? ".wav,.aif,.aiff,.au" : "image/png,image/jpeg,image/webp,image/gif,image/bmp"} onChange=${choose} />
    </label>
  `;
}

function TextForm({ inputs, onSend }) {
  function submit(fields) {
    const texts = (fields.text ?? "").split(/\r?\n/).filter((line) => line.trim());
    const tensors = inputs.map(({ name, datatype }) => ({
      name,
      datatype,
      shape: [texts.length],
      data: texts.map((text) => (name === "text" ? text : fields[name])),
    }));
    onSend({ body: jsonBlob(JSON.stringify({ inputs: tensors })), texts });
  }
  const field = ({ name }) => html`
    <${Field} label=${TEXT_LABELS.get(name)}>
      <textarea name=${name} rows=${name === "text" ? 4 : 1} required />
    <//>
  `;
  return html`
    <${Form} class="stack" onSubmit=${submit}>
      ${inputs.map(field)}
      <button class="primary">Send</button>
    <//>
  `;
}

function exampleTensor({ name, datatype, shape }) {
  const sizes = shape.map((size) => Math.max(1, size));
  const elements = sizes.reduce((product, size) => product * size, 1);
  const zero = { BYTES: "", BOOL: false }[datatype] ?? 0;
  return { name, datatype, shape: sizes, data: elements > MAX_EXAMPLE_ELEMENTS ? [] : Array(elements).fill(zero) };
}

function TensorForm({ inputs, onSend }) {
  const example = JSON.stringify({ inputs: inputs.map(exampleTensor) });
  return html`
    <${Form} class="stack" onSubmit=${({ json }) => onSend({ body: jsonBlob(json) })}>
      <${Field} label="Tensors as JSON">
        <textarea class="code" name="json" rows="6" defaultValue=${example} required />
      <//>
      <button class="primary">Send</button>
    <//>
  `;
}
