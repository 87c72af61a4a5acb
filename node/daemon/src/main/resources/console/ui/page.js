// SPDX-License-Identifier: Apache-2.0
// The frame of a view: its heading, the age of its data, and the loading and error states.
import { dateTime, duration } from "./format.js";
import { html, useEffect, useState } from "./preact.js";
import { Problem } from "./widgets.js";

export const STALE_MILLIS = 10_000;

export function Heading({ title, summary, poll }) {
  return html`
    <div class="heading">
      <h1>${title}</h1>
      <p class="muted">${summary}</p>
      ${
        poll?.receivedAt &&
        html`
          <${Age} poll=${poll} />
        `
      }
    </div>
  `;
}

function Age({ poll }) {
  const [, setTick] = useState();
  useEffect(() => {
    const timer = setInterval(() => setTick(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  const age = Date.now() - poll.receivedAt;
  const stale = poll.error || age > poll.periodMillis + STALE_MILLIS;
  return html`
    <span class="age status ${stale ? "warn" : "good"}">${stale ? "Stale" : "Live"} · ${duration(age)} old</span>
  `;
}

const withAge = ({ error, receivedAt }) => ({
  ...error,
  message: `${error.message}\nThis page shows the state of ${dateTime(receivedAt)}.`,
});

/** Shows a poll's error, and its latest data through the function `show`. */
export function Polled({ poll, show }) {
  return html`
    <${Problem} error=${poll.error && poll.data && poll.receivedAt ? withAge(poll) : poll.error} />
    ${
      poll.data
        ? show(poll.data)
        : !poll.error &&
          html`
            <p class="empty">Loading…</p>
          `
    }
  `;
}
