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

function writeAll(chats) {
  const kept = chats.filter((chat) => JSON.stringify(chat).length < MAX_CHARACTERS).slice(0, MAX_CHATS);
  while (JSON.stringify(kept).length > MAX_CHARACTERS) kept.pop();
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(kept));
  } catch {
    // The storage is full or forbidden. The chat goes on, unsaved.
  }
}

/**
 * Saves a chat, and returns it with its new revision. If another tab has changed it meanwhile, both stay: this one gets
 * a new id. A chat without messages is deleted. The oldest chats make room.
 */
export function saveChat(chat) {
  const all = readAll();
  const stored = all.find(({ id }) => id === chat.id);
  const id = stored && stored.revision !== chat.revision ? randomHex(8) : chat.id;
  const saved = { ...chat, id, revision: randomHex(8) };
  writeAll([saved, ...all.filter((each) => each.id !== id)].filter(({ messages }) => messages.length > 0));
  return saved;
}

export function forgetChats() {
  localStorage.setItem(SESSION_KEY, randomHex(8));
  localStorage.removeItem(STORAGE_KEY);
  forgetDrafts();
}

addEventListener("storage", ({ key }) => key === SESSION_KEY && forgetDrafts());
