// SPDX-License-Identifier: Apache-2.0
// Small components that several views share.
import { localTimes, percent } from "./format.js";
import { html, useRef, useState } from "./preact.js";
import { link } from "./route.js";

export function Problem({ error }) {
  if (!error) return null;
  return html`
    <p class="notice ${error.needsKey ? "warn" : "bad"}" role="alert">
      <span><${WithCode} text=${String(error.message)} /></span>
      ${
        error.needsKey &&
        html`
          <a href=${link("keys")}>Sign in</a>
        `
      }
    </p>
  `;
}

/** A bar for a share from 0 to 1, followed by its value as text. */
export function Meter({ share, text = percent(share), tone = "" }) {
  return html`
    <span class="meter">
      <span class="track">
        <span class=${tone} style=${{ width: percent(Math.max(0, Math.min(1, share || 0))) }} />
      </span>
      ${text}
    </span>
  `;
}

/** A meter that changes colour as a resource runs out. */
export const Usage = ({ share, text }) => html`
  <${Meter} share=${share} text=${text} tone=${share >= 0.85 ? "warn" : ""} />
`;

export const Field = ({ label, children }) => html`
  <label class="field">
    <span>${label}</span>
    ${children}
  </label>
`;

/** A labelled list of choices. An option is a string or a pair of value and text. */
export function Choice({ label, options, value, onChoose }) {
  const pairs = options.map((option) => (Array.isArray(option) ? option : [option, option]));
  return html`
    <${Field} label=${label}>
      <select value=${value} onChange=${(event) => onChoose(event.target.value)}>
        ${pairs.map(
          ([key, text]) => html`
            <option key=${key} value=${key}>${text}</option>
          `,
        )}
      </select>
    <//>
  `;
}

/** A form that passes its named fields to `onSubmit`. */
export function Form({ onSubmit, ...attributes }) {
  function submit(event) {
    event.preventDefault();
    onSubmit(Object.fromEntries(new FormData(event.target)), event.target);
  }
  return html`
    <form ...${attributes} onSubmit=${submit} />
  `;
}

/** A text with a button that copies it. */
export function Copyable({ label, text }) {
  const block = useRef();
  const [copied, setCopied] = useState();
  function copy() {
    // The selection remains for a page that may not write to the clipboard.
    getSelection().selectAllChildren(block.current);
    navigator.clipboard?.writeText(text).then(
      () => setCopied(text),
      () => setCopied(null),
    );
  }
  return html`
    <div class="copyable">
      <pre ref=${block} aria-label=${label}>${text}</pre>
      <button class="quiet" aria-label="Copy the ${label}" onClick=${copy}>
        ${copied === text ? "Copied" : "Copy"}
      </button>
    </div>
  `;
}

export const NoModels = () => html`
  <p class="card empty">
    No model is available. ${" "}
    <a href=${link("machines")}>Attach an engine, such as Ollama.</a>
  </p>
`;

/** Shows a node's message, with the parts between backticks as code. */
export const WithCode = ({ text }) =>
  text.split("`").map((part, i) =>
    i % 2
      ? html`
          <code>${part}</code>
        `
      : localTimes(part),
  );

export const Notices = ({ texts, tone = "warn" }) =>
  texts.map(
    (text) => html`
      <p class="notice ${tone}">
        <span><${WithCode} text=${text} /></span>
      </p>
    `,
  );

export const Search = ({ label, placeholder, value, onSearch }) => html`
  <input
    type="search"
    aria-label=${label}
    placeholder=${placeholder}
    value=${value}
    onInput=${(event) => onSearch(event.target.value)}
  />
`;
