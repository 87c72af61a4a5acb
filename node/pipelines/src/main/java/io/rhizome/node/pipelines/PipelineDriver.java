// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CameraPin;
import io.rhizome.mesh.v1.MessageSerials;
import io.rhizome.mesh.v1.MessageTerms;
import io.rhizome.mesh.v1.PipelineClaims;
import io.rhizome.mesh.v1.PipelineClaims.Claim;
import io.rhizome.mesh.v1.PipelineClaimsReceived;
import io.rhizome.mesh.v1.PipelineDevices;
import io.rhizome.mesh.v1.PipelinePeerServiceGrpc;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.pipelines.previous.PreviousQueues;
import io.rhizome.node.pipelines.sinks.SetAsideQueues;
import io.rhizome.node.pipelines.steps.CalledPipeline;
import io.rhizome.node.policy.ParsedResources;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.ingress.Ingress;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this node's pipelines in line with policy, and exchanges their claims once a second. All
 * changes happen on one thread. Thread-safe; only {@link #close} blocks.
 */
public final class PipelineDriver implements RoundDriver.Rounds, AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PipelineDriver.class);
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final String KIND = Kind.PIPELINE.text();
  private static final Duration CLAIM_LIMIT = Duration.ofSeconds(2);

  private final NodeId self;
  private final LocalPipelines local;
  private final PeerCalls peers;
  private final PolicyStore store;
  private final ServedModels served;
  private final Ingress ingress;
  private final NodeRuntime runtime;
  private final PipelineSites sites;
  private final RunFactory factory;
  private final SetAsideQueues setAside;
  private final RoundDriver rounds;
  private final ParsedResources<Optional<PipelineSpec>> parsed =
      new ParsedResources<>(KIND, PipelineDriver::parse);
  private final AtomicBoolean policyChanged = new AtomicBoolean();
  private volatile boolean everUsed;
  private volatile boolean stopping;
  private volatile boolean scanned;
  private volatile Consumer<LocalPipeline> afterRound = pipeline -> {};

  /** The end of the time in which this node runs no source, because it hands over its queues. */
  private @Nullable Long heldUntilNanos;

  public PipelineDriver(
      NodeId self,
      LocalPipelines local,
      RunFactory factory,
      PeerCalls peers,
      PolicyStore store,
      ServedModels served,
      Ingress ingress,
      NodeRuntime runtime) {
    this.self = self;
    this.local = local;
    this.peers = peers;
    this.store = store;
    this.served = served;
    this.ingress = ingress;
    this.runtime = runtime;
    sites = factory.sites();
    rounds = runtime.rounds("pipelines", this);
    this.factory = factory;
    this.setAside = new SetAsideQueues(factory.queueDirectory());
  }

  /**
   * Begins to follow policy. A node that has never had a pipeline starts no thread.
   *
   * @param afterRound called for each pipeline in each round
   */
  void start(Consumer<LocalPipeline> afterRound) {
    this.afterRound = afterRound;
    everUsed = Files.exists(factory.queueDirectory());
    var _ =
        PolicyWatcher.ofKinds(
            store,
            KIND::equals,
            policy -> {
              if (everUsed || !policy.list(KIND).isEmpty()) {
                everUsed = true;
                if (!policyChanged.getAndSet(true)) {
                  rounds.execute(this::applyPolicy);
                }
              }
            });
  }

  private static Optional<PipelineSpec> parse(Resource resource) {
    try {
      return Optional.of(PipelineSpec.read(resource.key().name(), JSON.readTree(resource.body())));
    } catch (JsonProcessingException | IllegalArgumentException e) {
      log.warn("this release cannot run {}: {}", resource.key(), e.getMessage());
      return Optional.empty();
    }
  }

  private void applyPolicy() {
    policyChanged.set(false);
    if (stopping) {
      return;
    }
    PolicySnapshot policy = store.snapshot();
    Map<String, Optional<PipelineSpec>> specs = parsed.of(policy);
    SortedMap<String, LocalPipeline> next = new TreeMap<>();
    for (LocalPipeline old : local.all().values()) {
      if (Optional.of(old.spec).equals(specs.get(old.spec.name()))) {
        next.put(old.spec.name(), old);
      } else {
        old.finishDeliveries(specs.getOrDefault(old.spec.name(), Optional.empty()).orElse(null));
        old.close();
        if (!specs.containsKey(old.spec.name())) {
          old.messageIds.deleteFile();
          Optional.ofNullable(old.devices).ifPresent(DeviceKeeper::deleteFile);
          Optional.ofNullable(old.session).ifPresent(SessionKeeper::deleteFile);
          old.scene.deleteFile();
          old.pin.deleteFile();
        }
      }
    }
    specs.values().stream()
        .flatMap(Optional::stream)
        .forEach(spec ->
            next.computeIfAbsent(
                spec.name(),
                name -> new LocalPipeline(spec, local.all().get(name), factory, runtime.nanos())));
    local.replace(next, specs.keySet());
    offerAsModels();
    // Version 0 means that the node has no complete policy yet.
    if (policy.version() > 0) {
      try {
        setAside.scan(next.values().stream().map(pipeline -> pipeline.spec).toList());
        scanned = true;
      } catch (IOException e) {
        scanned = false;
        log.warn("cannot read the queues of removed sinks: {}", e.toString());
      }
    }
    rounds.wake();
  }

  private void offerAsModels() {
    Map<String, CalledPipeline> called = new HashMap<>();
    Map<String, String> firstSteps = new HashMap<>();
    for (LocalPipeline pipeline : local.all().values()) {
      PipelineSpec spec = pipeline.spec;
      if (spec.source() == null) {
        called.put(spec.name(), factory.called(spec, pipeline.stats));
        firstSteps.put(spec.name(), spec.steps().get(0).model());
      }
    }
    served.setFirstSteps(firstSteps);
    ingress.setComposedModels(called);
  }

  /** All pipelines that this release can read, by name. */
  SortedMap<String, LocalPipeline> pipelines() {
    return local.all();
  }

  /** False while the disk may have results that are neither in an open queue nor set aside. */
  boolean knowsAllQueues() {
    return !everUsed
        || (scanned && local.all().values().stream().allMatch(LocalPipeline::hasReadQueues));
  }

  PreviousQueues previousQueues() {
    return factory.previousQueues;
  }

  SetAsideQueues setAside() {
    return setAside;
  }

  /** The thread on which pipelines and their queues change. */
  RoundDriver thread() {
    return rounds;
  }

  /** Gives up all pipelines, and takes none for this long. Call it on {@link #thread}. */
  void holdSources(Duration time) {
    heldUntilNanos = runtime.nanos() + time.toNanos();
    runRound();
  }

  /** Call it on {@link #thread}. */
  boolean holdsSources() {
    return stopping || (heldUntilNanos != null && runtime.nanos() - heldUntilNanos < 0);
  }

  @Override
  public boolean hasWork() {
    return !stopping && !local.all().isEmpty();
  }

  @Override
  public long intervalNanos() {
    return TimeUnit.SECONDS.toNanos(1);
  }

  @Override
  public void runRound() {
    Map<NodeId, PipelineClaims.Builder> claims = new HashMap<>();
    for (LocalPipeline pipeline : local.all().values()) {
      List<NodeId> candidates =
          pipeline.spec.source() == null ? List.of() : sites.candidates(pipeline.spec);
      pipeline.setWithoutNode(
          pipeline.spec.source() != null
              && candidates.isEmpty()
              && sites.isAtSite(pipeline.spec, self));
      long now = runtime.nanos();
      Optional<MessageSerials> serials = pipeline.messageIds.onRound(now);
      Claim claim =
          (holdsSources() ? pipeline.release(now) : pipeline.onRound(now, candidates)).orElse(null);
      Optional<PipelineDevices> devices =
          Optional.ofNullable(pipeline.devices)
              .flatMap(keeper -> keeper.onRound(claim == Claim.RELEASED));
      Optional<SceneNotes> scene = pipeline.scene.onRound(now, claim != null);
      Optional<SessionNotes> session =
          Optional.ofNullable(pipeline.session).map(SessionKeeper::onRound);
      Optional<CameraPin> pin =
          pipeline.pin.onRound(now, pipeline.spec, candidates, self, claim != null);
      if (!stopping) {
        afterRound.accept(pipeline);
      }
      boolean moving = !stopping && pipeline.hasStrandedMessages();
      for (NodeId peer : pipeline.formerOwners.list()) {
        if (claim != null) {
          claims
              .computeIfAbsent(peer, first -> PipelineClaims.newBuilder())
              .putByPipeline(pipeline.spec.name(), claim);
        }
      }
      for (NodeId peer : candidates) {
        if (peer.equals(self) || (claim == null && !moving && pin.isEmpty())) {
          continue;
        }
        PipelineClaims.Builder toPeer =
            claims.computeIfAbsent(peer, first -> PipelineClaims.newBuilder());
        pin.ifPresent(known -> toPeer.putPins(pipeline.spec.name(), known));
        if (moving) {
          toPeer.addMoving(pipeline.spec.name());
        }
        if (claim != null) {
          toPeer.putByPipeline(pipeline.spec.name(), claim);
          serials.ifPresent(notes -> toPeer.putSerials(pipeline.spec.name(), notes));
          devices.ifPresent(notes -> toPeer.putDevices(pipeline.spec.name(), notes));
          scene.ifPresent(notes -> toPeer.putScenes(pipeline.spec.name(), notes));
          session.ifPresent(notes -> toPeer.putSessions(pipeline.spec.name(), notes));
        }
      }
    }
    claims.forEach(this::send);
  }

  /** A lost claim needs no handling: the next round sends another, or the lease ends. */
  private void send(NodeId peer, PipelineClaims.Builder claims) {
    long askedNanos = runtime.nanos();
    CompletableFuture<PipelineClaimsReceived> answer =
        peers.call(
            peer,
            PipelinePeerServiceGrpc.getClaimMethod(),
            claims.build(),
            PeerCalls.within(CLAIM_LIMIT));
    for (String name : claims.getByPipelineMap().keySet()) {
      LocalPipeline pipeline = local.all().get(name);
      if (pipeline != null && pipeline.formerOwners.list().contains(peer)) {
        var _ =
            answer.thenAcceptAsync(
                received -> {
                  // The terms come first, because the end of the wait starts queued messages.
                  MessageTerms terms = received.getTermsMap().get(name);
                  SessionKeeper session = sessionOf(name);
                  if (terms != null && session != null) {
                    session.order.adopt(terms);
                  }
                  if (!received.getUnfinishedList().contains(name)) {
                    pipeline.formerOwners.onFinished(askedNanos, peer);
                  }
                },
                rounds);
      }
    }
  }

  CompletableFuture<PipelineClaimsReceived> onClaims(NodeId from, PipelineClaims claims) {
    return rounds.submit(() -> {
      claims.getPinsMap().forEach((name, pin) -> onPin(from, name, pin));
      claims.getMovingList().forEach(name -> onMoving(from, name));
      claims.getByPipelineMap().forEach((name, claim) -> onClaim(from, name, claim, claims));
      return answerTo(claims);
    });
  }

  private PipelineClaimsReceived answerTo(PipelineClaims claims) {
    PipelineClaimsReceived.Builder answer = PipelineClaimsReceived.newBuilder();
    for (String name : claims.getByPipelineMap().keySet()) {
      if (isUnfinished(name)) {
        answer.addUnfinished(name);
      }
      SessionKeeper session = sessionOf(name);
      if (session != null) {
        answer.putTerms(name, session.order.notes());
      }
    }
    return answer.build();
  }

  private @Nullable SessionKeeper sessionOf(String name) {
    LocalPipeline pipeline = local.all().get(name);
    return pipeline == null ? null : pipeline.session;
  }

  /** A node that stops moves nothing, so nobody needs to wait for it. */
  private boolean isUnfinished(String name) {
    LocalPipeline pipeline = local.all().get(name);
    return pipeline != null && !stopping && pipeline.mayHaveMessages();
  }

  /** A node of the pipeline's former site can give a first pin, but cannot replace one. */
  private void onPin(NodeId from, String name, CameraPin pin) {
    LocalPipeline pipeline = local.all().get(name);
    if (pipeline != null && sites.checkRights(pipeline.spec, from).isEmpty()) {
      pipeline.pin.onPin(pipeline.spec, pin, sites.mayHaveRun(pipeline.spec, from));
    }
  }

  private void onMoving(NodeId from, String name) {
    LocalPipeline pipeline = local.all().get(name);
    if (pipeline != null && sites.checkResultSender(pipeline.spec, from).isEmpty()) {
      pipeline.tellOwner(former -> former.onAnnouncement(runtime.nanos(), from));
    }
  }

  private void onClaim(NodeId from, String name, Claim claim, PipelineClaims all) {
    MessageSerials serials = all.getSerialsMap().get(name);
    LocalPipeline pipeline = local.all().get(name);
    if (pipeline != null
        && !stopping
        && (claim == Claim.RELEASED
            ? sites.mayHaveRun(pipeline.spec, from)
            : sites.mayClaim(pipeline.spec, from))) {
      long now = runtime.nanos();
      if (serials != null) {
        pipeline.messageIds.onNotes(now, serials);
      }
      pipeline.onClaim(now, from, claim);
      Optional.ofNullable(all.getDevicesMap().get(name)).ifPresent(pipeline::onDevices);
      Optional.ofNullable(all.getScenesMap().get(name)).ifPresent(pipeline::onScene);
      Optional.ofNullable(all.getSessionsMap().get(name)).ifPresent(pipeline::onSession);
    }
  }

  /** Hands this node's pipelines to other nodes. */
  void drain() {
    stopping = true;
    if (everUsed) {
      rounds.execute(this::runRound);
    }
  }

  /** Stops all sources and sinks for good. The queues stay on disk. */
  void stopWork() {
    stopping = true;
    rounds.execute(() -> local.all().values().forEach(LocalPipeline::close));
  }

  @Override
  public void close() {
    stopping = true;
    rounds.close();
    local.all().values().forEach(LocalPipeline::close);
  }
}
