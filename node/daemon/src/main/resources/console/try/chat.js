// SPDX-License-Identifier: Apache-2.0
// A streamed conversation with a language model.
import { randomHex } from "../api/changes.js";
import { chat } from "../api/inference.js";
import { ConfirmButton } from "../ui/dialog.js";
import { useDraft } from "../ui/drafts.js";
import { html, useEffect, useLayoutEffect, useRef, useState } from "../ui/preact.js";
import { useAction } from "../ui/requests.js";
import { Choice, Field, Form, Notices, Problem } from "../ui/widgets.js";
import { Message } from "./message.js";
import { currentSession, saveChat, savedChats } from "./saved-chats.js";
import { describeAnswerer, isFallback, Trace, traced } from "./trace.js";

const MAX_EARLIER_MESSAGES = 100;
const TITLE_CHARACTERS = 40;
const SAVE_MILLIS = 1000;
const NOT_SAVED = "The browser has no room to save the end of this chat. Copy it before you leave the page.";
const BROKE_OFF = "The answer broke off, so it is incomplete.";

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

/** Lists what a reader must know about an answer that has ended. */
function notesOn(trace) {
  const answerer = describeAnswerer(trace);
  return [
    !trace.finish && BROKE_OFF,
    trace.finish === "length" && "The answer reached the limit of its length, so it is incomplete.",
    trace.inputCut && "The model read only a part of this chat.",
    isFallback(trace) && `Answered by ${answerer}.`,
  ].filter(Boolean);
}

export function Chat({ model, mesh }) {
  const [current, setCurrent] = useState(() => savedChats(model)[0] ?? newChat(model));
  const [saved, setSaved] = useState(() => savedChats(model));
  const [draft, setDraft] = useDraft(`chat:${model}`);
  const running = useRef();
  const stop = () => running.current?.abort();
  useEffect(() => stop, []);

  // Follows the changes of other tabs.
  useEffect(() => {
    let session = currentSession();
    function follow() {
      const chats = savedChats(model);
      setSaved(chats);
      if (session !== currentSession()) {
        session = currentSession();
        stop();
        setDraft("");
        setCurrent(newChat(model));
      } else if (!running.current) {
        setCurrent((shown) => (!shown.isUnsaved && chats.find(({ id }) => id === shown.id)) || shown);
      }
    }
    addEventListener("storage", follow);
    return () => removeEventListener("storage", follow);
  }, []);

  function keep(changed) {
    const kept = saveChat(changed);
    setSaved(savedChats(model));
    setCurrent(kept);
    return kept;
  }

  const turn = useAction(async ({ content }, form) => {
    setDraft("");
    running.current = new AbortController();
    const { signal } = running.current;
    const session = currentSession();
    const asked = [...current.messages, { role: "user", content }];
    const sent = asked
      .filter((message) => message.content)
      .slice(-MAX_EARLIER_MESSAGES - 1)
      .map(withoutReasoning);
    // The note is saved from the start, because a page that closes cannot add it.
    const answer = { role: "assistant", content: "", reasoning: "", notes: [BROKE_OFF] };
    const answered = () => [...asked, { ...answer }];
    let stored = current;
    let storedAt = 0;
    function store(messages = answered()) {
      if (session === currentSession()) stored = keep({ ...stored, messages });
      storedAt = Date.now();
    }
    function append(text, reasoning) {
      answer.content += text;
      answer.reasoning += reasoning;
      if (Date.now() - storedAt > SAVE_MILLIS) store();
      else if (session === currentSession()) setCurrent({ ...stored, messages: answered() });
    }
    const storeAtExit = () => store();
    addEventListener("pagehide", storeAtExit);
    store();
    try {
      const trace = await traced(model, JSON.stringify(sent).length, () => chat(model, sent, signal, append));
      answer.notes = notesOn({ ...trace, inputCut: trace.inputCut || asked.length > MAX_EARLIER_MESSAGES + 1 });
      store();
      return { id: stored.id, trace };
    } catch (error) {
      if (signal.aborted) answer.notes = ["The answer was stopped, so it is incomplete."];
      // A message that got no answer returns to its field, so that it can be sent again.
      const returns = !answer.content && !answer.reasoning && !signal.aborted && !form.elements.content.value;
      if (returns) setDraft(content);
      store(returns ? current.messages : answered());
      if (signal.aborted) return null;
      throw error;
    } finally {
      removeEventListener("pagehide", storeAtExit);
      running.current = null;
    }
  });

  // Send and Stop are one button, so that it keeps the focus.
  function press(event) {
    if (!turn.busy) return;
    event.preventDefault();
    stop();
  }
  function open(id) {
    turn.clear();
    setCurrent(saved.find((each) => each.id === id) ?? newChat(model));
  }
  function remove() {
    turn.clear();
    keep({ ...current, messages: [] });
  }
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
                <${ConfirmButton}
                  text="Delete"
                  question=${() => "Delete this chat?"}
                  detail="Only this browser has it."
                  onConfirm=${remove}
                />
              `
            }
          </fieldset>
        `
      }
      <${Log} key=${current.id} messages=${current.messages} busy=${turn.busy} />
      <${Notices} texts=${current.isUnsaved ? [NOT_SAVED] : []} />
      <${Problem} error=${turn.error} />
      <${Form} class="controls" onSubmit=${turn.run}>
        <${Field} label="Message">
          <textarea
            name="content"
            rows="3"
            placeholder=${entersToSend() ? "Enter sends. Shift+Enter begins a new line." : ""}
            value=${draft}
            onInput=${({ target }) => setDraft(target.value)}
            onKeyDown=${sendOnEnter}
            required
          />
        <//>
        <button class=${turn.busy ? "" : "primary"} type=${turn.busy ? "button" : "submit"} onClick=${press}>
          ${turn.busy ? "Stop" : "Send"}
        </button>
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
        (message, i) => html`
          <${Message} ...${message} growing=${busy && i === messages.length - 1} />
        `,
      )}
    </div>
  `;
}
