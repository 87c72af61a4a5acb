// SPDX-License-Identifier: Apache-2.0
// Imports an operator's key file into WebCrypto as a key that can sign but cannot be exported.
import { fromBase64, fromHex, sha256, toBase64Url, toHex } from "../api/bytes.js";

const MAX_FILE_BYTES = 16_384;
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };

// P-256 keys have fixed DER prefixes: SubjectPublicKeyInfo (RFC 5480) and ECPrivateKey (RFC 5915). The file's private
// key omits the public point, so the point comes from its certificate.
const PUBLIC_KEY = /3059301306072a8648ce3d020106082a8648ce3d03010703420004(.{64})(.{64})/;
const PRIVATE_KEY = /0201010420(.{64})/;

function findInBlock(pem, label, pattern) {
  const block = pem.match(`-----BEGIN ${label}-----([A-Za-z0-9+/=\\s]+)-----END`);
  return (block && toHex(fromBase64(block[1])).match(pattern)) ?? [];
}

/** Returns `{id, sign}`. The id and the signatures are hexadecimal. */
export async function importOperatorKey(file) {
  const pem = await file.slice(0, MAX_FILE_BYTES).text();
  const [publicKey, x, y] = findInBlock(pem, "CERTIFICATE", PUBLIC_KEY);
  const [, d] = findInBlock(pem, "PRIVATE KEY", PRIVATE_KEY);
  if (!publicKey || !d)
    throw new Error(`${file.name} is not a key file. Choose the operator.key that "rhizome mesh init" wrote.`);
  const encode = (hex) => toBase64Url(fromHex(hex));
  const jwk = { kty: "EC", crv: "P-256", x: encode(x), y: encode(y), d: encode(d) };
  const key = await crypto.subtle.importKey("jwk", jwk, ALGORITHM, false, ["sign"]);
  return {
    id: toHex(await sha256(fromHex(publicKey))),
    sign: async (bytes) => toHex(new Uint8Array(await crypto.subtle.sign(ALGORITHM, key, bytes))),
  };
}
