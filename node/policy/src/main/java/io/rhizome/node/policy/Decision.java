// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

/** The decision of a {@link PolicyMachine} on a proposal. */
public sealed interface Decision {
  /** The proposal is accepted. Apply the record with {@link PolicyMachine#replay}. */
  record Commit(PolicyRecord record) implements Decision {}

  /** The proposal was already committed as this version. */
  record Repeated(long version) implements Decision {}

  /** The proposal is rejected. */
  record Refused(PolicyException.Code code, String message) implements Decision {}
}
