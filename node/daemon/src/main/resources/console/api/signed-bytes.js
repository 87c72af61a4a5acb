// SPDX-License-Identifier: Apache-2.0
// Builds the bytes that an operator signs. The tests of this file and of the node share signing-vectors.json.
import { concat, fromHex, sha256, utf8 } from "./bytes.js";

const bigEndian = (length, value) =>
  fromHex(
    BigInt.asUintN(8 * length, BigInt(value))
      .toString(16)
      .padStart(2 * length, "0"),
  );
const sizedText = (text) => concat(bigEndian(4, utf8(text).length), utf8(text));
const varint = (value) => (value < 128 ? [value] : [128 + (value % 128), ...varint(Math.floor(value / 128))]);

// Protocol Buffers omits fields that have the default value.
const numberField = (field, value) => (value ? [field << 3, ...varint(value)] : []);
const textField = (field, text) => (text ? [(field << 3) | 2, ...varint(utf8(text).length), ...utf8(text)] : []);

/** The numbers of the fields in the requests of nodes' commands, in ascending order within each request. */
const FIELDS = {
  name: 1,
  version: 2,
  device: 3,
  replace_vectors: 4,
  paused: 1,
  free_memory: 2,
  url: 1,
  key: 4,
  pull: 10,
  pipeline: 1,
  sink: 2,
  dry_run: 3,
};

/** Returns the bytes of an operator proof. `request` is the message of a command; a read has none. */
export async function proofBytes({ method, node_id, nonce, request }) {
  const message = concat(
    ...Object.entries(FIELDS).map(([name, field]) => {
      const value = request?.[name];
      return typeof value === "string" ? textField(field, value) : numberField(field, Number(value));
    }),
  );
  return concat(utf8(`rhizome-admin-v1\0${method}\0`), fromHex(node_id), fromHex(nonce), await sha256(message));
}

export function proposalBytes({ id, mesh, basis, changes }) {
  return concat(
    utf8("rhizome-proposal-v1\0"),
    fromHex(id),
    sizedText(mesh),
    bigEndian(8, basis),
    bigEndian(4, changes.length),
    ...changes.map(changeBytes),
  );
}

function changeBytes({ kind, name, expected, body }) {
  const content = body === null ? [0] : concat([1], sizedText(body));
  return concat(sizedText(kind), sizedText(name), bigEndian(8, expected), content);
}
