// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.CheckContactRequest;
import io.rhizome.mesh.v1.UpgradePeerServiceGrpc;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.store.Digest;
import io.rhizome.store.Housekeeping;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Judges a start that follows a switch. Runs in the driver's rounds.
 *
 * <p>A new release confirms once it has served for a tenth of a period, a witness answers, and it
 * has current policy if it could. It never gives itself up for lack of peers: the loader does,
 * since it can tell whether the links are up.
 *
 * <p>After the loader has done that, the release before has one period to do the same. If it does
 * not either, the links were at fault, and the node tries the new release again later. An outage
 * may also end just then, so only a second such trial blames the release.
 */
final class Trial {
  private static final Logger log = LoggerFactory.getLogger(Trial.class);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  final SwitchRecord record;
  private final NodeId self;
  private final Models models;
  private final PeerCalls peers;
  private final MeshSurvey mesh;
  private final ReleaseDirectory directory;
  private final boolean wentBack;
  private OptionalLong servingSinceNanos = OptionalLong.empty();
  private CompletableFuture<?> calls = CompletableFuture.completedFuture(null);
  private volatile boolean inContact;

  enum Outcome {
    OPEN,
    CONFIRMED,
    RELEASE_AT_FAULT,
    LINKS_AT_FAULT
  }

  Trial(
      NodeId self,
      Models models,
      PeerCalls peers,
      MeshSurvey mesh,
      ReleaseDirectory directory,
      SwitchRecord record,
      boolean wentBack) {
    this.self = self;
    this.models = models;
    this.peers = peers;
    this.mesh = mesh;
    this.directory = directory;
    this.record = record;
    this.wentBack = wentBack;
  }

  /** True if the new release does not serve a model that the one before served. Blocks on disk. */
  boolean hasLostModels() {
    return !wentBack && hasLostModels(directory, record, models.resident(), models.notReloaded());
  }

  /** Once a start has served all models, some may be unloaded on purpose before the next start. */
  static boolean hasLostModels(
      ReleaseDirectory directory,
      SwitchRecord record,
      List<Residency> resident,
      List<Digest> notReloaded) {
    if (directory.hasLoadedModels()) {
      return notReloaded.stream().anyMatch(id -> record.models().contains(id.toString()));
    }
    if (!servedModels(resident).containsAll(record.models())) {
      return true;
    }
    directory.noteLoadedModels();
    return false;
  }

  /** The ids of the served models, as in {@link SwitchRecord#models}. */
  static List<String> servedModels(List<Residency> resident) {
    return resident.stream()
        .filter(held -> held.state().isServed())
        .map(Residency::manifest)
        .toList();
  }

  /** Runs one round of a node that serves. Blocks on disk. */
  Outcome onServing(long nowNanos) throws IOException {
    if (servingSinceNanos.isEmpty()) {
      servingSinceNanos = OptionalLong.of(nowNanos);
    }
    long servedNanos = nowNanos - servingSinceNanos.getAsLong();
    long periodNanos = TimeUnit.SECONDS.toNanos(record.seconds());
    if (wentBack) {
      if (isInContact()) {
        return Outcome.RELEASE_AT_FAULT;
      }
      return servedNanos < periodNanos ? Outcome.OPEN : Outcome.LINKS_AT_FAULT;
    }
    if (servedNanos >= periodNanos / 10 && isInContact()) {
      Housekeeping.attempt(() -> Probation.prepare(directory, record.release()));
      directory.confirm();
      return Outcome.CONFIRMED;
    }
    directory.noteServing();
    return Outcome.OPEN;
  }

  /** Calls the witnesses and the voters, and judges their answers together. */
  private boolean isInContact() {
    if (!inContact && calls.isDone()) {
      Map<NodeId, Boolean> answers = new ConcurrentHashMap<>();
      List<NodeId> voters = record.voters().stream().map(NodeId::parse).toList();
      calls =
          CompletableFuture.allOf(
                  Stream.of(
                          record.witnesses().stream().map(NodeId::parse).toList(),
                          voters,
                          mesh.voters())
                      .flatMap(List::stream)
                      .distinct()
                      .filter(peer -> !peer.equals(self))
                      .map(peer -> call(peer, answers))
                      .toArray(CompletableFuture<?>[]::new))
              .thenRun(() ->
                  inContact =
                      (record.witnesses().isEmpty() || !answers.isEmpty())
                          && (mesh.hasCurrentPolicy() || mayLackPolicy(self, voters, answers)));
    }
    return inContact;
  }

  /**
   * True if a node's lack of current policy says nothing about its release. The peers of a voter
   * may lack policy because of that very voter, so it has no excuse while it reaches a majority.
   *
   * @param answers tells of each peer that answered whether it has current policy
   */
  static boolean mayLackPolicy(NodeId self, List<NodeId> voters, Map<NodeId, Boolean> answers) {
    long reached = voters.stream().filter(id -> id.equals(self) || answers.containsKey(id)).count();
    boolean reachesMajority = voters.contains(self) && 2 * reached > voters.size();
    return !reachesMajority && (answers.isEmpty() || answers.containsValue(false));
  }

  private CompletableFuture<?> call(NodeId peer, Map<NodeId, Boolean> answers) {
    return peers
        .call(
            peer,
            UpgradePeerServiceGrpc.getCheckContactMethod(),
            CheckContactRequest.getDefaultInstance(),
            PeerCalls.within(TIMEOUT))
        .handle((answer, error) -> {
          if (error == null) {
            answers.put(peer, answer.getHasCurrentPolicy());
          } else {
            log.debug("no contact with {} yet", peer.shortName(), error);
          }
          return peer;
        });
  }
}
