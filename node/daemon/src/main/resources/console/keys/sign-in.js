// SPDX-License-Identifier: Apache-2.0
// Turns a link of `rhizome console` into a key that acts for an operator. The browser keeps it, and cannot export it.
import { fromHex, sha256, toBase32, toHex } from "../api/bytes.js";
import { newProposalId, propose } from "../api/changes.js";
import { fetchJson, read } from "../api/client.js";
import { currentKeys, setKey, STORAGE_SCOPE } from "./store.js";

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const IV_BYTES = 12;
/** The place of the public key in a grant, in bytes. */
const KEY_START = 8;
const KEY_END = 99;
const STORE = "sign-ins";

const otherTabs = new BroadcastChannel(`rhizome.sign-in:${STORAGE_SCOPE}`);
otherTabs.onmessage = () => restoreSignIn();

/** Runs one request on IndexedDB, the only storage that takes a key without exporting it. */
function inDatabase(mode, makeRequest) {
  return new Promise((resolve, reject) => {
    const opening = indexedDB.open("rhizome");
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
    opening.onerror = () => reject(opening.error);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction(STORE, mode);
      const request = makeRequest(transaction.objectStore(STORE));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => reject(transaction.error);
      opening.result.close();
    };
  });
}

/** Makes a stored sign-in the operator's key. Its id and its signatures are hexadecimal. */
function adopt({ operator, grant, expires_millis, key }) {
  const sign = async (bytes) => grant + toHex(new Uint8Array(await crypto.subtle.sign(ALGORITHM, key, bytes)));
  setKey("operator", { id: operator, expiresMillis: expires_millis, grant, sign });
}

/** Reads the sign-in that this browser has kept. The node decides whether it still holds. */
export async function restoreSignIn() {
  const kept = await inDatabase("readonly", (store) => store.get(STORAGE_SCOPE)).catch(() => null);
  if (kept) adopt(kept);
  else setKey("operator", null);
}

/** Fetches the sign-in that the link's secret opens. The node hands it out once. */
export async function signIn(link) {
  if (!/^[0-9a-f]{32}$/.test(link)) throw new Error("This link is incomplete. Copy the whole line.");
  const secret = fromHex(link);
  const { sealed } = await fetchJson("admin/v1/console/sign-in", { json: { id: toHex(await sha256(secret)) } });
  const opener = await crypto.subtle.importKey("raw", secret, "AES-GCM", false, ["decrypt"]);
  const text = await crypto.subtle.decrypt({ name: "AES-GCM", iv: new Uint8Array(IV_BYTES) }, opener, fromHex(sealed));
  const { jwk, ...terms } = JSON.parse(new TextDecoder().decode(text));
  const kept = { ...terms, key: await crypto.subtle.importKey("jwk", jwk, ALGORITHM, false, ["sign"]) };
  // If the browser refuses to store it, the sign-in lasts until the page reloads.
  await inDatabase("readwrite", (store) => store.put(kept, STORAGE_SCOPE)).catch(() => null);
  adopt(kept);
  otherTabs.postMessage("changed");
}

export async function signOut() {
  await inDatabase("readwrite", (store) => store.delete(STORAGE_SCOPE)).catch(() => null);
  setKey("operator", null);
  otherTabs.postMessage("changed");
}

/** Signs out at once, and then revokes the key at all nodes, so that no copy of it works on. */
export async function revokeSignIn() {
  const { operator } = currentKeys();
  await signOut();
  const name = toBase32(await sha256(fromHex(operator.grant).slice(KEY_START, KEY_END)));
  try {
    const { mesh, version } = await read("admin/v1/policy/status", { keys: { operator } });
    const changes = [{ kind: "Revoked", name, expected: 0, body: '{"name":"sign-in","reason":"signed out"}' }];
    await propose(newProposalId(), { mesh, basis: version, changes }, operator);
  } catch (/** @type {any} */ error) {
    // A sign-in that has ended needs no revocation.
    if (error.status === 403) return;
    throw new Error(`Signed out here (${error.message}). To end any copy, run: rhizome console --revoke ${name}`, {
      cause: error,
    });
  }
}
