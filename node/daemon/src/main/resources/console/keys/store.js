// SPDX-License-Identifier: Apache-2.0
// Holds the user's keys. A typed API key lasts until the tab closes; sign-in.js keeps the key that acts for an operator.
import { useLayoutEffect, useState } from "../ui/preact.js";

/** Sets apart what the browser stores, because one proxy may serve several meshes under different prefixes. */
export const STORAGE_SCOPE = location.pathname;
const STORAGE_KEY = `rhizome.keys:${STORAGE_SCOPE}`;

const DEVICE_KEY = `rhizome.device-key:${STORAGE_SCOPE}`;

const listeners = new Set();
let keys = {
  client: localStorage.getItem(DEVICE_KEY) ?? undefined,
  ...JSON.parse(sessionStorage.getItem(STORAGE_KEY) ?? "{}"),
};

/** Returns `{viewer, client, operator}`, each of which may be absent. */
export const currentKeys = () => keys;

/** Keeps the client's key of a QR code in this browser, until the user forgets or replaces it. */
export function setDeviceKey(key) {
  setKey("client", key);
  localStorage.setItem(DEVICE_KEY, key);
}

export function setKey(role, key) {
  if (role === "client") localStorage.removeItem(DEVICE_KEY);
  keys = { ...keys, [role]: key };
  sessionStorage.setItem(STORAGE_KEY, JSON.stringify({ viewer: keys.viewer, client: keys.client }));
  listeners.forEach((listener) => listener(keys));
}

export function useKeys() {
  const [, listener] = useState(keys);
  useLayoutEffect(() => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
  return keys;
}
