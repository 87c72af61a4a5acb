// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import io.rhizome.node.policy.PolicyException.Code;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine. {@link #decide} is a pure function of its arguments and the
 * replayed records; {@link #replay} applies changes. Two machines that replayed the same records
 * therefore make the same decisions. Not thread-safe.
 */
public final class PolicyMachine {
  private final SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
  private final SortedMap<ResourceKey, Origin> origins = new TreeMap<>();
  private final Deque<PolicyRecord> records = new ArrayDeque<>();
  private final SortedMap<ProposalId, Long> recent = new TreeMap<>();
  private long version;
  private long stateBytes;
  private long recordsBytes;

  public PolicyMachine(PolicyImage image) {
    restore(image);
  }

  /** Replaces the whole state. */
  public void restore(PolicyImage image) {
    resources.clear();
    origins.clear();
    records.clear();
    recent.clear();
    recordsBytes = 0;
    version = image.snapshot().version();
    resources.putAll(image.snapshot().resources());
    origins.putAll(image.origins());
    stateBytes = resources.values().stream().mapToLong(r -> bytes(r.body())).sum();
    image.records().forEach(this::remember);
  }

  /** Returns the complete state. */
  public PolicyImage image() {
    return new PolicyImage(snapshot(), new ArrayList<>(records), origins);
  }

  /** Returns the current resources. */
  public PolicySnapshot snapshot() {
    return new PolicySnapshot(version, resources);
  }

  /** Returns the version of the last record. */
  public long version() {
    return version;
  }

  /**
   * Decides a proposal under rules version 1. The timestamp is the leader's wall clock.
   *
   * <p>A voter's log holds proposals, which it decides again at every start. These rules, including
   * {@link PolicyLimits} and record retention, must therefore never change. New rules need a new
   * version number; each log entry names its version.
   */
  public Decision decide(Proposal proposal, long stampMillis) {
    return decideFrom(oldestBasis(), proposal, stampMillis);
  }

  /**
   * Decides a proposal, and verifies it if the mesh is protected. No earlier release could protect
   * a mesh, so their logs are decided as before.
   */
  public Decision decide(Proposal proposal, long stampMillis, PolicyVerifier verifier) {
    boolean outlasts =
        resources.containsKey(PolicySnapshot.PROTECTION)
            && EpochStatement.isRecoveredBetween(proposal.basis(), version)
            && verifier.outlastsRecovery(proposal);
    Decision decision = decideFrom(outlasts ? 0 : oldestBasis(), proposal, stampMillis);
    if (!(decision instanceof Decision.Commit commit)) {
      return decision;
    }
    PolicyImage held = new PolicyImage(snapshot(), List.of(), origins);
    try {
      Origin origin = verifier.originOf(held, proposal).orElse(null);
      if (origin == null) {
        return decision;
      }
      PolicyRecord record =
          new PolicyRecord(
              commit.record().version(),
              proposal.id(),
              proposal.proof().author(),
              stampMillis,
              proposal.isEndorsement() ? List.of() : proposal.changes(),
              origin);
      if (proposal.isEndorsement() && !proposal.changes().stream().allMatch(this::changesNothing)) {
        return new Decision.Refused(
            Code.INVALID, "an endorsement must repeat resources as they are");
      }
      PolicyImage next = imageAfter(record);
      verifier.checkDecision(held, next);
      requireRoomForOrigins(held, next, proposal);
      return new Decision.Commit(record);
    } catch (PolicyException e) {
      return new Decision.Refused(e.code(), String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      return new Decision.Refused(Code.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private Decision decideFrom(long oldestBasis, Proposal proposal, long stampMillis) {
    Long before = recent.get(proposal.id());
    if (before != null) {
      return new Decision.Repeated(before);
    }
    if (proposal.basis() > version || proposal.basis() < oldestBasis) {
      return new Decision.Refused(
          Code.CONFLICT,
          "made at policy version %d, which is now %d; look again"
              .formatted(proposal.basis(), version));
    }
    String why = tooLarge(proposal);
    if (why != null) {
      return new Decision.Refused(Code.INVALID, why);
    }
    for (Change change : proposal.changes()) {
      why = conflict(change);
      if (why != null) {
        return new Decision.Refused(Code.CONFLICT, why);
      }
    }
    return new Decision.Commit(
        new PolicyRecord(
            version + 1,
            proposal.id(),
            proposal.proof().author(),
            stampMillis,
            proposal.changes()));
  }

  private boolean changesNothing(Change change) {
    Resource now = resources.get(change.key());
    return change.key().equals(Origin.ENDORSEMENT)
        || (now != null && now.body().equals(change.body()));
  }

  private PolicyImage imageAfter(PolicyRecord record) {
    SortedMap<ResourceKey, Resource> changed = new TreeMap<>(resources);
    SortedMap<ResourceKey, Origin> signed = new TreeMap<>(origins);
    record.changes().forEach(change -> apply(changed, record, change));
    Origins.update(signed, changed, record);
    return new PolicyImage(new PolicySnapshot(record.version(), changed), List.of(record), signed);
  }

  /** Lets through what revokes or makes room, however much is kept. */
  private static void requireRoomForOrigins(PolicyImage held, PolicyImage next, Proposal proposal)
      throws PolicyException {
    long bytes = Origins.estimatedBytes(next.origins());
    if (bytes
            > PolicyLimits.MAX_ORIGINS_BYTES
                + RevocationQuota.in(next.snapshot().resources(), List.of()).originsBytes()
        && !proposal.isEndorsement()
        && proposal.changes().stream().allMatch(change -> change.body() != null)
        && bytes > Origins.estimatedBytes(held.origins())) {
      throw new PolicyException(
          Code.INVALID,
          "the signed proposals behind policy would have %d bytes, at most %d are allowed; sign it again with: `rhizome policy protect`"
              .formatted(bytes, PolicyLimits.MAX_ORIGINS_BYTES));
    }
  }

  /**
   * Applies a record. An excerpt that lacks far nodes takes skipped versions for blank ones.
   *
   * @throws IllegalArgumentException if it is not the next version
   */
  public void replay(PolicyRecord record) {
    if (record.version() > version + 1 && resources.containsKey(PolicySnapshot.FLEET)) {
      version = Math.max(version, record.version() - 1 - PolicyLimits.MAX_RECORDS);
      while (version < record.version() - 1) {
        remember(PolicyRecord.blank(++version));
      }
    }
    if (record.version() != version + 1) {
      throw new IllegalArgumentException(
          "version %d cannot follow %d".formatted(record.version(), version));
    }
    version = record.version();
    for (Change change : record.changes()) {
      Resource old = apply(resources, record, change);
      stateBytes += bytes(change.body()) - (old == null ? 0 : bytes(old.body()));
    }
    Origins.update(origins, resources, record);
    remember(record);
  }

  /** Applies a change, and returns the resource that it replaced. */
  private static @Nullable Resource apply(
      SortedMap<ResourceKey, Resource> to, PolicyRecord record, Change change) {
    return change.body() == null
        ? to.remove(change.key())
        : to.put(
            change.key(),
            new Resource(
                change.key(),
                record.version(),
                change.body(),
                record.author(),
                record.stampMillis()));
  }

  /** Proposals with an older basis can no longer be deduplicated. */
  private long oldestBasis() {
    PolicyRecord oldest = records.peekFirst();
    return oldest == null ? version : oldest.version() - 1;
  }

  private void remember(PolicyRecord record) {
    records.addLast(record);
    recent.put(record.id(), record.version());
    recordsBytes += bytes(record);
    while (records.size() > PolicyLimits.MAX_RECORDS
        || recordsBytes > PolicyLimits.MAX_RECORDS_BYTES) {
      PolicyRecord evicted = records.removeFirst();
      recent.remove(evicted.id());
      recordsBytes -= bytes(evicted);
    }
  }

  private @Nullable String tooLarge(Proposal proposal) {
    RevocationQuota room = RevocationQuota.in(resources, proposal.changes());
    long resourcesAfter = (long) resources.size() - room.resources();
    long bytesAfter = stateBytes - room.stateBytes();
    for (Change change : proposal.changes()) {
      long size = bytes(change.body());
      if (size > PolicyLimits.MAX_BODY_BYTES) {
        return "%s has %d bytes, at most %d are allowed"
            .formatted(change.key(), size, PolicyLimits.MAX_BODY_BYTES);
      }
      Resource old = resources.get(change.key());
      bytesAfter += size - (old == null ? 0 : bytes(old.body()));
      resourcesAfter += (change.body() == null ? 0 : 1) - (old == null ? 0 : 1);
    }
    if (resourcesAfter > PolicyLimits.MAX_RESOURCES || bytesAfter > PolicyLimits.MAX_STATE_BYTES) {
      return "policy would have %d resources of %d bytes, at most %d of %d are allowed; delete some with `rhizome policy rm KIND/NAME`"
          .formatted(
              resourcesAfter, bytesAfter, PolicyLimits.MAX_RESOURCES, PolicyLimits.MAX_STATE_BYTES);
    }
    return null;
  }

  private @Nullable String conflict(Change change) {
    Resource now = resources.get(change.key());
    long found = now == null ? Change.ABSENT : now.version();
    if (change.body() == null && now == null) {
      return change.key() + " does not exist";
    }
    if (change.expected() == Change.ANY || change.expected() == found) {
      return null;
    }
    return now == null
        ? "%s: expected version %d, but it does not exist"
            .formatted(change.key(), change.expected())
        : "%s: expected version %d, found %d, by %s at %s"
            .formatted(
                change.key(),
                change.expected(),
                found,
                now.author(),
                Instant.ofEpochMilli(now.stampMillis()));
  }

  private static long bytes(@Nullable String body) {
    return body == null ? 0 : body.getBytes(StandardCharsets.UTF_8).length;
  }

  private static long bytes(PolicyRecord record) {
    List<Change> kept =
        record.origin() == null ? record.changes() : record.origin().proposal().changes();
    return kept.stream().mapToLong(change -> bytes(change.body())).sum();
  }
}
