// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.upgrade;

import io.grpc.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CheckContactRequest;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import io.rhizome.node.core.mesh.PeerCalls;
import java.io.IOException;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Judges a start that follows a switch. Runs in the driver's rounds.
 *
 * <p>A new release confirms once it has served for a tenth of a period, and a witness answers. It
 * never gives itself up for lack of peers: the loader does, since it can tell whether the links are
 * up.
 *
 * <p>After the loader has done that, the release before has one period to reach a witness. If it
 * does not either, the links were at fault, and the node tries the new release again later.
 */
final class Trial {
  private static final Logger log = LoggerFactory.getLogger(Trial.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  final SwitchRecord record;
  private final UpgradeContext node;
  private final MeshSurvey mesh;
  private final ReleaseDirectory directory;
  private final boolean wentBack;
  private OptionalLong servingSinceNanos = OptionalLong.empty();
  private CompletableFuture<?> calls = CompletableFuture.completedFuture(null);
  private volatile boolean reachedWitness;

  enum Outcome {
    OPEN,
    CONFIRMED,
    RELEASE_AT_FAULT,
    LINKS_AT_FAULT
  }

  Trial(
      UpgradeContext node,
      MeshSurvey mesh,
      ReleaseDirectory directory,
      SwitchRecord record,
      boolean wentBack) {
    this.node = node;
    this.mesh = mesh;
    this.directory = directory;
    this.record = record;
    this.wentBack = wentBack;
  }

  /** True if the new release did not load a model that the one before served. */
  boolean hasLostModels() {
    return !wentBack
        && node.models().notReloaded().stream()
            .anyMatch(id -> record.models().contains(id.toString()));
  }

  /** Runs one round of a node that serves. Blocks on disk. */
  Outcome onServing(long nowNanos) throws IOException {
    if (servingSinceNanos.isEmpty()) {
      servingSinceNanos = OptionalLong.of(nowNanos);
    }
    long servedNanos = nowNanos - servingSinceNanos.getAsLong();
    long periodNanos = TimeUnit.SECONDS.toNanos(record.seconds());
    if (wentBack) {
      if (reachedWitness()) {
        return Outcome.RELEASE_AT_FAULT;
      }
      return servedNanos < periodNanos ? Outcome.OPEN : Outcome.LINKS_AT_FAULT;
    }
    if (servedNanos >= periodNanos / 10 && (record.witnesses().isEmpty() || reachedWitness())) {
      directory.confirm();
      return Outcome.CONFIRMED;
    }
    directory.noteServing();
    return Outcome.OPEN;
  }

  private boolean reachedWitness() {
    if (!reachedWitness && calls.isDone()) {
      calls =
          CompletableFuture.allOf(
              Stream.concat(record.witnesses().stream().map(NodeId::parse), mesh.voters().stream())
                  .distinct()
                  .filter(peer -> !peer.equals(node.id()))
                  .map(this::call)
                  .toArray(CompletableFuture<?>[]::new));
    }
    return reachedWitness;
  }

  /**
   * A witness counts unless it gets policy and this node does not. One of release 0.4 cannot tell.
   */
  private CompletableFuture<?> call(NodeId peer) {
    return node.peers()
        .call(
            peer,
            UpgradePeerServiceGrpc.getCheckContactMethod(),
            CheckContactRequest.getDefaultInstance(),
            PeerCalls.within(TIMEOUT))
        .whenComplete(
            (answer, error) -> {
              if (error == null
                  ? mesh.hasCurrentPolicy() || !answer.getHasCurrentPolicy()
                  : Status.fromThrowable(error).getCode() == Status.Code.UNIMPLEMENTED) {
                reachedWitness = true;
              } else {
                log.debug("no contact with {} yet", peer.shortName(), error);
              }
            });
  }
}
