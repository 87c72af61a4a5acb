// SPDX-License-Identifier: Apache-2.0
// Keeps the latest chats in this browser, for all its tabs. A chat is `{id, model, messages, revision}`.
import { randomHex } from "../api/changes.js";
import { STORAGE_SCOPE } from "../keys/store.js";
import { forgetDrafts } from "../ui/drafts.js";

const STORAGE_KEY = `rhizome.chats:${STORAGE_SCOPE}`;

/** Changes at each sign-out, so that a tab which is still streaming does not save its chat again. */
const SESSION_KEY = `rhizome.chat-session:${STORAGE_SCOPE}`;

const MAX_CHATS = 30;

/** Well below the 5 MB that browsers allow an origin. */
const MAX_CHARACTERS = 1_000_000;

function readAll() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY) ?? "[]");
  } catch {
    return [];
  }
}

/** Returns a model's chats, the latest first. */
export const savedChats = (model) => readAll().filter((chat) => chat.model === model);

export const chattedModels = () => readAll().map(({ model }) => model);

export const currentSession = () => localStorage.getItem(SESSION_KEY);

/** Returns false, and changes nothing, if the first chat does not fit or the storage is full or forbidden. */
function writeAll(chats) {
  const kept = chats.slice(0, MAX_CHATS);
  if (JSON.stringify(kept.slice(0, 1)).length > MAX_CHARACTERS) return false;
  while (JSON.stringify(kept).length > MAX_CHARACTERS) kept.pop();
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(kept));
    return true;
  } catch {
    return false;
  }
}

/**
 * Saves a chat, and returns it with its new revision. If another tab has changed it meanwhile, both stay: this one gets
 * a new id. A chat without messages is deleted. The oldest chats make room. A chat that does not fit is returned as
 * `isUnsaved`, and its earlier revision stays.
 */
export function saveChat(chat) {
  const all = readAll();
  const stored = all.find(({ id }) => id === chat.id);
  const id = stored && stored.revision !== chat.revision ? randomHex(8) : chat.id;
  const saved = { ...chat, id, revision: randomHex(8), isUnsaved: false };
  const chats = [saved, ...all.filter((each) => each.id !== id)].filter(({ messages }) => messages.length > 0);
  return writeAll(chats) ? saved : { ...chat, isUnsaved: true };
}

export function forgetChats() {
  localStorage.setItem(SESSION_KEY, randomHex(8));
  localStorage.removeItem(STORAGE_KEY);
  forgetDrafts();
}

addEventListener("storage", ({ key }) => key === SESSION_KEY && forgetDrafts());
