// SPDX-License-Identifier: Apache-2.0
// A streamed conversation with a language model.
import { randomHex } from "../api/changes.js";
import { chat } from "../api/inference.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Choice, Field, Form, Problem } from "../ui/widgets.js";
import { Message } from "./message.js";
import { saveChat, savedChats } from "./saved-chats.js";
import { Trace, traced } from "./trace.js";

const MAX_EARLIER_MESSAGES = 100;
const TITLE_CHARACTERS = 40;

/** The log follows a growing answer only while the reader is this close to its end. */
const FOLLOW_PIXELS = 80;

const newChat = (model) => ({ id: randomHex(8), model, messages: [] });
const withoutReasoning = ({ role, content }) => ({ role, content });
const titleOf = ({ messages }) => [...messages[0].content].slice(0, TITLE_CHARACTERS).join("");

/** A touch keyboard has no Shift+Enter, so its Enter only begins a new line. */
const entersToSend = () => !matchMedia("(pointer: coarse)").matches;

function sendOnEnter(event) {
  if (event.key !== "Enter" || event.shiftKey || event.isComposing || !entersToSend()) return;
  event.preventDefault();
  event.target.form.requestSubmit();
}

export function Chat({ model, mesh }) {
  const [current, setCurrent] = useState(() => savedChats(model)[0] ?? newChat(model));
  const [saved, setSaved] = useState(() => savedChats(model));
  const running = useRef();
  const stop = () => running.current?.abort();
  useEffect(() => stop, []);

  function keep(changed) {
    saveChat(changed);
    setSaved(savedChats(model));
    setCurrent(changed);
  }

  const turn = useAction(async ({ content }, form) => {
    form.reset();
    running.current = new AbortController();
    const { signal } = running.current;
    const asked = [...current.messages, { role: "user", content }];
    const sent = asked.slice(-MAX_EARLIER_MESSAGES - 1).map(withoutReasoning);
    const answer = { role: "assistant", content: "", reasoning: "" };
    const answered = () => ({ ...current, messages: [...asked, { ...answer }] });
    function append(text, reasoning = "") {
      answer.content += text;
      answer.reasoning += reasoning;
      setCurrent(answered());
    }
    append("");
    try {
      const trace = await traced(model, JSON.stringify(sent).length, () => chat(model, sent, signal, append));
      return { id: current.id, trace };
    } catch (error) {
      if (signal.aborted) return null;
      throw error;
    } finally {
      // A message without an answer returns to the field, so that it can be sent again.
      const began = answer.content || answer.reasoning;
      if (!began) form.elements.content.value ||= content;
      keep(began ? answered() : current);
    }
  });

  const open = (id) => setCurrent(saved.find((each) => each.id === id) ?? newChat(model));
  const isSaved = saved.some(({ id }) => id === current.id);
  return html`
    <section class="card chat">
      ${
        saved.length > 0 &&
        html`
          <fieldset class="controls" disabled=${turn.busy}>
            <${Choice}
              label="Saved in this browser"
              options=${[["", "New chat"], ...saved.map((each) => [each.id, titleOf(each)])]}
              value=${isSaved ? current.id : ""}
              onChoose=${open}
            />
            <button onClick=${() => open("")}>New chat</button>
            ${
              isSaved &&
              html`
                <button onClick=${() => keep({ ...current, messages: [] })}>Delete</button>
              `
            }
          </fieldset>
        `
      }
      <${Log} key=${current.id} messages=${current.messages} busy=${turn.busy} />
      <${Problem} error=${turn.error} />
      <${Form} class="controls" onSubmit=${turn.run}>
        <${Field} label="Message">
          <textarea
            name="content"
            rows="3"
            placeholder=${entersToSend() ? "Enter sends. Shift+Enter begins a new line." : ""}
            onKeyDown=${sendOnEnter}
            required
          />
        <//>
        ${
          turn.busy
            ? html`
                <button key="stop" type="button" onClick=${stop}>Stop</button>
              `
            : html`
                <button key="send" class="primary">Send</button>
              `
        }
      <//>
    </section>
    ${
      turn.data?.id === current.id &&
      html`
        <${Trace} trace=${turn.data.trace} mesh=${mesh} />
      `
    }
  `;
}

function Log({ messages, busy }) {
  const log = useRef();
  const following = useRef(true);
  useLayoutEffect(() => {
    if (following.current) log.current.scrollTop = log.current.scrollHeight;
  });
  const onScroll = ({ target }) =>
    (following.current = target.scrollHeight - target.scrollTop - target.clientHeight < FOLLOW_PIXELS);
  return html`
    <div class="stack" role="log" aria-busy=${busy} ref=${log} onScroll=${onScroll}>
      ${messages.map(
        (message) => html`
          <${Message} ...${message} />
        `,
      )}
    </div>
  `;
}
