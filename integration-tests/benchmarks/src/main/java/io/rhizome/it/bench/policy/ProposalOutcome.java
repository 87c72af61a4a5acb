// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.policy;

import io.grpc.Status;

/** The outcome of a proposal at its client. */
sealed interface ProposalOutcome {
  /**
   * The proposal was committed.
   *
   * @param version the policy version that it created
   * @param node the number of the responding node, starting at 1
   */
  record Acknowledged(long version, int node) implements ProposalOutcome {}

  /** The proposal was rejected and will never commit. */
  record Refused(Status.Code code, String why) implements ProposalOutcome {}

  /** No node responded in time. The proposal may have committed or may commit later. */
  record Unknown(String why) implements ProposalOutcome {}
}
