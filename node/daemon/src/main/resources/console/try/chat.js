// SPDX-License-Identifier: Apache-2.0
// A streamed conversation with a language model.
import { chat } from "../api/inference.js";
import { html, useEffect, useRef, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Field, Form, Problem } from "../ui/widgets.js";
import { Trace, traced } from "./trace.js";

const MAX_EARLIER_MESSAGES = 100;

export function Chat({ model, mesh }) {
  const [messages, setMessages] = useState([]);
  const running = useRef();
  const stop = () => running.current?.abort();
  useEffect(() => stop, []);

  const turn = useAction(async ({ content }, form) => {
    form.reset();
    running.current = new AbortController();
    const { signal } = running.current;
    const sent = [...messages.slice(-MAX_EARLIER_MESSAGES), { role: "user", content }];
    setMessages(sent);
    let answer = "";
    function append(text) {
      answer += text;
      setMessages([...sent, { role: "assistant", content: answer }]);
    }
    try {
      return await traced(model, JSON.stringify(sent).length, () => chat(model, sent, signal, append));
    } catch (error) {
      if (signal.aborted) return null;
      throw error;
    }
  });

  return html`
    <section class="card chat">
      <div class="stack" role="log" aria-busy=${turn.busy}>
        ${messages.map(
          ({ role, content }) => html`
            <p class=${role}>${content}</p>
          `,
        )}
      </div>
      <${Problem} error=${turn.error} />
      <${Form} class="controls" onSubmit=${turn.run}>
        <${Field} label="Message"><input name="content" autocomplete="off" required /><//>
        <button class="primary" aria-disabled=${turn.busy}>Send</button>
        <button type="button" onClick=${turn.busy ? stop : () => setMessages([])}>
          ${turn.busy ? "Stop" : "Clear"}
        </button>
      <//>
    </section>
    ${
      turn.data &&
      html`
        <${Trace} trace=${turn.data} mesh=${mesh} />
      `
    }
  `;
}
