// SPDX-License-Identifier: Apache-2.0
// One message of a chat. An answer has its reasoning above it, and below it the notes on what is missing from it.
import { html, useState } from "../ui/preact.js";
import { Notices } from "../ui/widgets.js";
import { Markdown } from "./markdown.js";

/** Engines that do not separate the reasoning leave it in these tags. */
const INLINE_REASONING = /^\s*<think>(.*?)(?:<\/think>|$)(.*)$/s;

export function Message({ role, content, reasoning = "", notes = [], growing = false }) {
  const [copied, setCopied] = useState(false);
  if (role === "user")
    return html`
      <p class="user">${content}</p>
    `;
  const [, inline = "", answer = content] = INLINE_REASONING.exec(content) ?? [];
  const thought = (reasoning + inline).trim();
  const copy = () => navigator.clipboard.writeText(answer.trim()).then(() => setCopied(true));
  return html`
    <div class="assistant">
      ${
        thought &&
        html`
          <details class="reasoning" open=${!answer.trim()}>
            <summary>Reasoning</summary>
            <${Markdown} text=${thought} />
          </details>
        `
      }
      <${Markdown} text=${answer.trim() || "…"} />
      <${Notices} texts=${growing ? [] : notes} />
      ${
        answer.trim() &&
        navigator.clipboard &&
        html`
          <button class="quiet" aria-label="Copy the answer" onClick=${copy}>${copied ? "Copied" : "Copy"}</button>
        `
      }
    </div>
  `;
}
