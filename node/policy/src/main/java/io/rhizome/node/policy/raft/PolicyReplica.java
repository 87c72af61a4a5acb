// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.atomix.primitive.PrimitiveBuilder;
import io.atomix.primitive.PrimitiveManagementService;
import io.atomix.primitive.PrimitiveType;
import io.atomix.primitive.config.PrimitiveConfig;
import io.atomix.primitive.operation.OperationId;
import io.atomix.primitive.service.BackupInput;
import io.atomix.primitive.service.BackupOutput;
import io.atomix.primitive.service.Commit;
import io.atomix.primitive.service.PrimitiveService;
import io.atomix.primitive.service.ServiceConfig;
import io.atomix.primitive.service.ServiceContext;
import io.atomix.primitive.session.Session;
import io.atomix.primitive.session.SessionId;
import io.atomix.utils.serializer.Serializer;
import io.atomix.utils.time.WallClockTimestamp;
import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyFeed;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.PolicyMachine;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicyVerifier;
import io.rhizome.node.policy.raft.disk.LogForce;
import io.rhizome.node.policy.raft.disk.VoterFailure;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Adapts {@link PolicyMachine} to an Atomix service. Atomix creates a service when the first
 * session opens and when a snapshot is installed; all of them drive the same machine on the Atomix
 * state thread. An entry is forced before it is applied, which makes a single voter's writes
 * durable. Any failure stops the voter, because Atomix would log it and apply the next entry.
 */
@SuppressWarnings("rawtypes") // Atomix' builders are not used
final class PolicyReplica implements PrimitiveType {
  static final String NAME = "policy";

  /**
   * A proposal sent to the leader, or a log entry of the first release. Rules version 1 applies.
   */
  static final OperationId PROPOSE = OperationId.command("propose");

  /**
   * A logged proposal with the version of its rules; see {@link PolicyMachine#decide}. The first
   * release reads it as {@link #PROPOSE}. A leader may write a higher version only after all voters
   * have reported support for it.
   */
  static final OperationId PROPOSE_BY_RULES_1 = OperationId.command("propose-1");

  static final OperationId RESTORE = OperationId.command("restore");

  private final PolicyMachine machine = new PolicyMachine(PolicyImage.EMPTY);
  private final PolicyFeed feed;
  private final RestoredParts parts = new RestoredParts();
  private final PolicyVerifier verifier;
  private final LogForce log;
  private final VoterFailure failure;
  private final LongSupplier snapshotIndex;
  private final LongSupplier appliedIndex;

  private long knownIndex;

  /**
   * Creates an empty replica.
   *
   * @param feed receives each state that is applied
   * @param snapshotIndex the index of the newest snapshot, or 0
   * @param appliedIndex the index of the last entry of any kind that Atomix applied
   */
  PolicyReplica(
      PolicyFeed feed,
      PolicyVerifier verifier,
      LogForce log,
      VoterFailure failure,
      LongSupplier snapshotIndex,
      LongSupplier appliedIndex) {
    this.feed = feed;
    this.verifier = verifier;
    this.log = log;
    this.failure = failure;
    this.snapshotIndex = snapshotIndex;
    this.appliedIndex = appliedIndex;
  }

  PolicyFeed feed() {
    return feed;
  }

  byte[] apply(long index, OperationId operation, byte[] value, long stampMillis) {
    failure.check();
    log.through(index);
    try {
      long snapshot = snapshotIndex.getAsLong();
      if (snapshot < index && snapshot > knownIndex) {
        throw new IllegalStateException(
            "snapshot %d could not be installed, so entry %d cannot be applied"
                .formatted(snapshot, index));
      }
      knownIndex = index;
      return operation.equals(RESTORE)
          ? applyImagePart(value)
          : decide(index, operation, value, stampMillis);

    } catch (RuntimeException e) {
      failure.fail(e);
      throw e;
    }
  }

  private byte[] decide(long index, OperationId rules, byte[] proposal, long stampMillis) {
    if (!rules.equals(PROPOSE_BY_RULES_1) && !rules.equals(PROPOSE)) {
      throw new IllegalStateException(
          "entry %d of the log ('%s') is of a later release: upgrade this node"
              .formatted(index, rules.id()));
    }
    Decision decision = machine.decide(PolicyCodec.proposal(proposal), stampMillis, verifier);
    if (decision instanceof Decision.Refused refused) {
      if (refused.code() == PolicyException.Code.DENIED) {
        verifier.report(
            Optional.empty(), "a leader logged a change that is void: " + refused.message());
      }
      return ProposalResult.refused(refused);
    }
    if (decision instanceof Decision.Repeated repeated) {
      return ProposalResult.version(repeated.version());
    }
    PolicyRecord record = ((Decision.Commit) decision).record();
    machine.replay(record);
    feed.publish(machine.image());
    return ProposalResult.version(record.version());
  }

  /** Applies one part of an epoch's initial image. */
  private byte[] applyImagePart(byte[] part) {
    if (machine.version() != 0) {
      return ProposalResult.refused(
          new Decision.Refused(
              PolicyException.Code.CONFLICT, "policy has begun: version " + machine.version()));
    }
    Optional<byte[]> all = parts.add(part);
    if (all.isPresent()) {
      PolicyImage image = PolicyCodec.image(all.get());
      machine.restore(image);
      feed.publish(image);
    }
    return ProposalResult.version(machine.version());
  }

  void backup(BackupOutput output) {
    failure.check();
    byte[] image = PolicyCodec.encode(machine.image());
    byte[] begun = parts.bytes();
    output.writeInt(image.length).write(image);
    output.writeInt(begun.length).write(begun);
    knownIndex = Math.max(knownIndex, appliedIndex.getAsLong());
  }

  void restore(BackupInput input) {
    try {
      PolicyImage image = PolicyCodec.image(bytes(input));
      parts.restore(bytes(input));
      machine.restore(image);
      feed.publish(image);
      knownIndex = snapshotIndex.getAsLong();
    } catch (RuntimeException e) {
      failure.fail(new IllegalStateException("a snapshot of policy cannot be installed", e));
      throw e;
    }
  }

  private static byte[] bytes(BackupInput input) {
    int length = input.readInt();
    if (length < 0 || length > PolicyLimits.MAX_IMAGE_BYTES) {
      throw new IllegalArgumentException("a snapshot of " + length + " bytes");
    }
    return input.readBytes(length);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public PrimitiveConfig newConfig() {
    throw new UnsupportedOperationException();
  }

  @Override
  public PrimitiveBuilder newBuilder(
      String name, PrimitiveConfig config, PrimitiveManagementService management) {
    throw new UnsupportedOperationException();
  }

  @Override
  public PrimitiveService newService(ServiceConfig config) {
    return new Service();
  }

  /** Delegates Atomix's callbacks to the replica. */
  private final class Service implements PrimitiveService {
    private final Serializer serializer = Serializer.using(namespace());

    @Override
    public void init(ServiceContext context) {}

    @Override
    public void tick(WallClockTimestamp timestamp) {}

    @Override
    public Serializer serializer() {
      return serializer;
    }

    @Override
    public void backup(BackupOutput output) {
      PolicyReplica.this.backup(output);
    }

    @Override
    public void restore(BackupInput input) {
      PolicyReplica.this.restore(input);
    }

    @Override
    public byte[] apply(Commit<byte[]> commit) {
      return PolicyReplica.this.apply(
          commit.index(),
          commit.operation(),
          commit.value(),
          commit.wallClockTime().unixTimestamp());
    }

    @Override
    public void register(Session session) {}

    @Override
    public void expire(SessionId session) {}

    @Override
    public void close(SessionId session) {}
  }
}
