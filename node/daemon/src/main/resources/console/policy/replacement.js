// SPDX-License-Identifier: Apache-2.0
// Plans the change of one resource from the list of admin/v1/policy.
import { resourceName } from "./difference.js";

export const findResource = (policy, wanted) =>
  policy.resources.find((each) => resourceName(each) === resourceName(wanted));

/** Plans to give a resource this body; null deletes it. */
export function planReplacement(policy, { kind, name, body, yaml }) {
  const current = findResource(policy, { kind, name });
  const change = { kind, name, body, yaml, expected: current?.version ?? 0, previous_yaml: current?.yaml };
  return { mesh: policy.mesh, basis: policy.version, changes: [change] };
}
