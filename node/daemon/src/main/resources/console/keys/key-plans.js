// SPDX-License-Identifier: Apache-2.0
// Plans the changes of policy that create and revoke API keys. A secret is made here, and only its hash is sent.
import { sha256, toBase32, toBase64Url, toHex } from "../api/bytes.js";
import { dateTime } from "../ui/format.js";

const NAME = /^\w[\w.-]{0,127}$/;
const ID_BYTES = 10;
const SECRET_BYTES = 32;
const DAY_MILLIS = 86_400_000;

const randomBytes = (length) => crypto.getRandomValues(new Uint8Array(length));
const describe = ({ name, role, tenant, expires_millis: expires }) =>
  `name: ${name}\nrole: ${role}\ntenant: ${tenant}\nexpires: ${expires ? dateTime(expires) : "never"}\n`;

/** Returns the plan and the key's text. Creates the tenant too unless it is among `tenants`. */
export async function planNewKey({ mesh, version, tenants, keys }, { name, role, tenant, days = 0 }) {
  if (!NAME.test(name))
    throw new Error(`“${name}” cannot name a key. Use up to 128 letters, digits, dots, hyphens and underscores.`);
  if (keys.some((key) => key.name === name && key.tenant === tenant))
    throw new Error(`A key named “${name}” exists. Choose another name, or revoke that key under Keys.`);
  const id = toBase32(randomBytes(ID_BYTES));
  const secret = randomBytes(SECRET_BYTES);
  const expires = days ? Date.now() + days * DAY_MILLIS : undefined;
  // Policy takes canonical JSON, whose fields are sorted.
  const body = JSON.stringify({ expires, name, role, sha256: toHex(await sha256(secret)), tenant });
  const yaml = describe({ name, role, tenant, expires_millis: expires });
  const changes = [{ kind: "ApiKey", name: id, expected: 0, body, yaml }];
  if (!tenants.includes(tenant))
    changes.unshift({ kind: "Tenant", name: tenant, expected: 0, body: "{}", yaml: "spec: {}" });
  return { plan: { mesh, basis: version, changes }, name, text: `rzk1.${id}.${toBase64Url(secret)}` };
}

export function planRevocation({ mesh, version }, key) {
  const change = { kind: "ApiKey", name: key.id, expected: key.version, body: null, previous_yaml: describe(key) };
  return { mesh, basis: version, changes: [change] };
}
