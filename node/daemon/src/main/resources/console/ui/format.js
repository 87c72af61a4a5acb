// SPDX-License-Identifier: Apache-2.0
// Formats and aggregates quantities for display.
const THREE_DIGITS = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const BYTE_UNITS = ["B", "KiB", "MiB", "GiB", "TiB"];

export const number = (value) => THREE_DIGITS.format(value);
export const rate = (perSecond) => `${number(Math.round(perSecond * 10) / 10)}/s`;
export const percent = (share) => `${Math.round(share * 100)}%`;
export const count = (amount, noun) => `${amount} ${noun}${amount === 1 ? "" : "s"}`;
export const dateTime = (millis) =>
  new Date(millis).toLocaleString([], { dateStyle: "medium", timeStyle: "medium", hourCycle: "h23" });
export const whole = (amount) => amount.toLocaleString("en");

/** Rewrites the UTC times in a node's sentence in the browser's time zone. */
export const localTimes = (text) =>
  text.replace(/(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d)?)(?:\.\d+)?(?:Z| UTC)/g, (_, day, time) =>
    dateTime(Date.parse(`${day}T${time}Z`)),
  );

export const shortId = (id) => id.slice(0, 8);
export const sum = (items, valueOf) => items.reduce((total, item, i) => total + valueOf(item, i), 0);

/** Quotes a text for a POSIX shell, unless it needs no quotes. */
export const shellWord = (text) => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);

/** Orders node-2 before node-10. */
export const compareText = new Intl.Collator("en", { numeric: true }).compare;

/** Formats a latency. A negative value means unknown. */
export function latency(micros) {
  if (micros < 0) return "–";
  return micros < 1e6 ? `${number(Math.round(micros) / 1e3)} ms` : `${number(micros / 1e6)} s`;
}

export function duration(millis) {
  const seconds = Math.max(0, Math.floor(millis / 1000));
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

export function bytes(amount) {
  const power = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, amount)) / 10));
  return `${number(amount / 1024 ** power)} ${BYTE_UNITS[power]}`;
}

export const includesText = (texts, search) =>
  texts.some((text) => text.toLowerCase().includes(search.trim().toLowerCase()));

const sameDay = (a, b) => new Date(a).toDateString() === new Date(b).toDateString();

/** Formats a local time by the minute, with its date unless that is the date of `reference`. */
export function shortTime(millis, reference = Date.now()) {
  const date = sameDay(millis, reference) ? {} : { month: "short", day: "numeric" };
  return new Date(millis).toLocaleString([], { ...date, hour: "2-digit", minute: "2-digit", hourCycle: "h23" });
}

export const timeSpan = (from, to) => `${shortTime(from)} – ${shortTime(to, from)}`;

/** Returns the smallest step of 1, 2 or 5 times a power of ten that reaches `highest` in `steps` steps. */
export function roundStep(highest, steps) {
  const power = 10 ** Math.floor(Math.log10(highest / steps));
  return power * ([1, 2, 5].find((factor) => factor * power * steps >= highest) ?? 10);
}
