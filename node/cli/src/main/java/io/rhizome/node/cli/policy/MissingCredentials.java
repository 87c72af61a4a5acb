// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds out why today's policy lacks a credential that a backup of the same mesh has: an API key, a
 * join token, a certificate, or the enrollment of a node or an operator.
 */
final class MissingCredentials {
  /** The reason why a credential is missing. */
  enum Cause {
    /** Today's policy once had it. */
    DELETED,
    /** The mesh lost its whole policy, and nobody has deleted it since. */
    LOST,
    /** A recovery lost the latest changes, or the history is too short to tell. */
    UNKNOWN
  }

  private final PolicyImage now;
  private final Set<ResourceKey> inHistory;
  private final boolean sameFounding;

  MissingCredentials(PolicySnapshot backup, PolicyImage now) {
    this.now = now;
    inHistory =
        now.records().stream()
            .flatMap(record -> record.changes().stream())
            .map(change -> change.key())
            .collect(Collectors.toSet());
    // A mesh that is founded again writes the same body at another time.
    sameFounding =
        founding(backup).isPresent() && founding(backup).equals(founding(now.snapshot()));
  }

  private static Optional<Resource> founding(PolicySnapshot policy) {
    return Optional.ofNullable(policy.resources().get(EnrollmentKind.FOUNDING.only()));
  }

  Cause cause(Resource credential) {
    if (inHistory.contains(credential.key())
        || (sameFounding && hasReached(credential.version()))) {
      return Cause.DELETED;
    }
    boolean wholeHistory =
        founding(now.snapshot())
            .map(first -> now.recordAfter(first.version() - 1).isPresent())
            .orElse(true);
    return !sameFounding && wholeHistory ? Cause.LOST : Cause.UNKNOWN;
  }

  /** Returns whether today's policy has a change of that version's epoch that is not older. */
  private boolean hasReached(long version) {
    long epoch = version / EpochStatement.VERSIONS;
    return Stream.concat(
            Stream.of(now.snapshot().version()),
            now.snapshot().resources().values().stream().map(Resource::version))
        .anyMatch(seen -> seen >= version && seen / EpochStatement.VERSIONS == epoch);
  }
}
