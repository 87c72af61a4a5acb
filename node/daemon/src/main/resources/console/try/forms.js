// SPDX-License-Identifier: Apache-2.0
// The request forms. Each calls `onSend` with `{body}`, a Blob, and the text form adds its `texts` and `query`.
import { useDraft } from "../ui/drafts.js";
import { html } from "../ui/preact.js";
import { Field, Form } from "../ui/widgets.js";
import { exampleTensor, kindOf, TEXT_LABELS } from "./inputs.js";

const IMAGE_TYPES = "image/png,image/jpeg,image/webp,image/gif,image/bmp";

const jsonBlob = (text) => new Blob([text], { type: "application/json" });

export const formFor = (inputs) => ({ tensors: TensorForm, texts: TextForm })[kindOf(inputs)] ?? FileForm;

function DraftArea({ model, name, initial = "", ...attributes }) {
  const [text, setText] = useDraft(`try:${model}:${name}`, initial);
  return html`
    <textarea ...${attributes} name=${name} value=${text} onInput=${({ target }) => setText(target.value)} required />
  `;
}

function FileForm({ inputs, onSend }) {
  const audio = kindOf(inputs) === "recording";
  function choose({ target }) {
    if (target.files[0]) onSend({ body: target.files[0] });
    target.value = ""; // Lets the user send the same file again.
  }
  return html`
    <label class="drop">
      <strong>Choose or drop ${audio ? "a recording" : "an image"}</strong>
      <span class="muted">${audio ? "WAV, MP3, M4A and others" : "PNG, JPEG, WebP, GIF or BMP"}</span>
      <input type="file" accept=${audio ? "audio/*,.m4a,.webm,.mp4" : IMAGE_TYPES} onChange=${choose} />
    </label>
  `;
}

function TextForm({ model, inputs, onSend }) {
  function submit(fields) {
    const texts = (fields.text ?? "").split(/\r?\n/).filter((line) => line.trim());
    const tensors = inputs.map(({ name, datatype }) => ({
      name,
      datatype,
      shape: [texts.length],
      data: texts.map((text) => (name === "text" ? text : fields[name])),
    }));
    onSend({ body: jsonBlob(JSON.stringify({ inputs: tensors })), texts, query: fields.query });
  }
  const field = ({ name }) => html`
    <${Field} label=${TEXT_LABELS.get(name)}>
      <${DraftArea} model=${model} name=${name} rows=${name === "text" ? 4 : 1} />
    <//>
  `;
  return html`
    <${Form} class="stack" onSubmit=${submit}>
      ${inputs.map(field)}
      <button class="primary">Send</button>
    <//>
  `;
}

function TensorForm({ model, inputs, onSend }) {
  const example = JSON.stringify({ inputs: inputs.map(exampleTensor) });
  return html`
    <${Form} class="stack" onSubmit=${({ json }) => onSend({ body: jsonBlob(json) })}>
      <${Field} label="Tensors as JSON">
        <${DraftArea} class="code" model=${model} name="json" rows="6" initial=${example} />
      <//>
      <button class="primary">Send</button>
    <//>
  `;
}
