// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.mesh.gossip.MeteredUpdateThrottle;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.RolloutSpec;
import io.rhizome.scheduler.placement.Obstacle;
import io.rhizome.scheduler.placement.PlacementRule.RolloutVersions;
import io.rhizome.scheduler.rollout.Rollout;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.RolloutView;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.ListRolloutsResponse;
import io.rhizome.v1.RolloutInfo;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives the rollouts of policy on one thread, which starts with the first Rollout document. Each
 * round decides, writes to disk, and only then routes, loads and tells peers. Thread-safe; does not
 * block.
 */
public final class RolloutDriver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RolloutDriver.class);
  private static final Duration METERED_SAMPLES_PERIOD = Duration.ofSeconds(15);
  private static final Duration METERED_HEARTBEAT = Duration.ofHours(1);

  private final Dependencies ports;
  private final RolloutFile file;
  final RolloutFetches fetches;
  final RolloutReports reports;
  private final RoundDriver thread;
  private final AtomicReference<@Nullable PolicySnapshot> changedPolicy = new AtomicReference<>();
  private final List<String> ignored = new ArrayList<>();
  private Map<String, LiveRollout> rollouts = Map.of();
  private volatile boolean started;
  private volatile Map<String, LiveRollout> published = Map.of();
  private volatile Map<String, RolloutView> latestViews = Map.of();
  private volatile ListRolloutsResponse status = ListRolloutsResponse.getDefaultInstance();

  /**
   * The components that rollouts depend on.
   *
   * @param enrolled the number of nodes in the mesh, living or not
   * @param remote tests whether a node is behind a NAT or a priced link
   * @param history the retained changes of policy
   * @param obstacles gives the reason why this node must not load a model
   */
  public record Dependencies(
      Supplier<MembershipView> membership,
      IntSupplier enrolled,
      Predicate<NodeId> remote,
      Supplier<List<PolicyRecord>> history,
      Models models,
      Function<String, Optional<Obstacle>> obstacles,
      ModelNames names,
      PeerCalls peers,
      MeteredUpdateThrottle updates,
      EventSink events,
      NodeRuntime runtime) {}

  private record Decided(LiveRollout rollout, RolloutView view, Rollout.Effects effects) {}

  /** Reads the stored progress, which blocks. Nothing runs before {@link #watch}. */
  public RolloutDriver(StateDirectory state, Dependencies ports) {
    thread = ports.runtime().rounds("rollouts", new RolloutRounds());
    this.file = new RolloutFile(state);
    this.ports = ports;
    this.fetches = new RolloutFetches(ports.models()::runningFetch, ports.peers(), ports.runtime());
    this.reports = new RolloutReports(ports.events());
  }

  /** Follows the documents of a store. */
  public void watch(PolicyStore store) {
    var _ = PolicyWatcher.ofKinds(store, Kind.ROLLOUT.text()::equals, this::onPolicyChange);
  }

  /** The versions of a model's rollout, for placement; empty if it has none. */
  public Optional<RolloutVersions> versions(String model) {
    return Optional.ofNullable(published.get(model)).map(LiveRollout::versions);
  }

  /** The state of all rollouts after the latest round, with the downloads that are under way. */
  public CompletableFuture<ListRolloutsResponse> status() {
    return fetches.addTo(status, latestViews);
  }

  /**
   * Answers a peer. A remote one gets no samples: they are most of the bytes, and this node pools
   * them.
   */
  RolloutState exchange(NodeId caller, RolloutState theirs) {
    LiveRollout rollout = published.get(theirs.getModel());
    if (rollout == null) {
      return RolloutState.getDefaultInstance();
    }
    rollout.receive(theirs);
    boolean brief =
        ports.remote().test(caller) && !ports.remote().test(ports.membership().get().self());
    return brief
        ? rollout.publishedState().toBuilder().clearSamples().build()
        : rollout.publishedState();
  }

  private void onPolicyChange(PolicySnapshot policy) {
    if (!started && policy.list(Kind.ROLLOUT.text()).isEmpty()) {
      return;
    }
    boolean pending = changedPolicy.getAndSet(policy) != null;
    started = true;
    if (!thread.wake() && !pending) {
      thread.execute(this::tick);
    }
  }

  private void tick() {
    PolicySnapshot policy = changedPolicy.getAndSet(null);
    if (policy != null) {
      readDocuments(policy);
    }
    MembershipView members = ports.membership().get();
    if (members.member(members.self()).isPresent()) {
      runRound(
          new RolloutViews(
              members, ports.enrolled().getAsInt(), rollouts.keySet(), ports.remote()));
    }
  }

  private void readDocuments(PolicySnapshot policy) {
    List<Resource> resources =
        policy.list(Kind.ROLLOUT.text()).values().stream()
            .sorted(Comparator.comparingLong(Resource::version))
            .toList();
    Map<String, LiveRollout> next = new TreeMap<>();
    ignored.clear();
    for (Resource resource : resources) {
      if (next.size() == RolloutSpec.MAX_ROLLOUTS) {
        ignored.add(
            "%s and later ones are ignored: the limit is %d rollouts; delete finished ones"
                .formatted(resource.key(), RolloutSpec.MAX_ROLLOUTS));
        break;
      }
      try {
        next.put(resource.key().name(), resume(resource, policy));
      } catch (PolicyException | JsonProcessingException e) {
        ignored.add("this release cannot read a rollout; upgrade the node: " + e.getMessage());
      }
    }
    ignored.forEach(log::warn);
    file.retain(
        resources.stream().map(RolloutDocument.Id::of).collect(Collectors.toSet()),
        policy.version());
    rollouts.keySet().stream()
        .filter(model -> !next.containsKey(model))
        .forEach(model -> ports.names().versions().setRolledOut(model, 0));
    rollouts = next;
  }

  private LiveRollout resume(Resource resource, PolicySnapshot policy)
      throws PolicyException, JsonProcessingException {
    LiveRollout rollout = rollouts.get(resource.key().name());
    if (rollout == null || !rollout.id.equals(RolloutDocument.Id.of(resource))) {
      RolloutDocument document = RolloutDocument.parse(resource, policy);
      RolloutState earlier = file.before(document.id()).orElse(RolloutState.getDefaultInstance());
      rollout =
          new LiveRollout(
              document,
              earlier,
              RolloutRevisions.initial(resource, earlier, ports.history().get()),
              ports.names().versions(),
              ports.runtime());
      file.get(rollout.id).ifPresent(rollout::receive);
    }
    return rollout;
  }

  private void runRound(RolloutViews views) {
    ListRolloutsResponse.Builder report = ListRolloutsResponse.newBuilder().addAllWarnings(ignored);
    List<Decided> decisions = new ArrayList<>();
    rollouts.forEach((model, rollout) -> {
      Set<Long> retained = new TreeSet<>();
      ports
          .names()
          .namesOutside(model, rollout.split())
          .forEach((name, versions) -> {
            retained.addAll(versions);
            report.addWarnings(
                "Model/%s does not follow Rollout/%s; to follow, it must list both versions and have no traffic split"
                    .formatted(name, model));
          });
      RolloutView view = views.of(model, retained, rollout.hasPinnedCopy(ports.models()));
      decisions.add(new Decided(rollout, view, rollout.runRound(view)));
      RolloutInfo info = rollout.describe(view);
      save(rollout, info);
      report.addRollouts(info);
      rollout.failure().ifPresent(report::addWarnings);
    });
    try {
      file.flush();
    } catch (IOException e) {
      // A full disk must not prevent a revert. The peers keep the state as well.
      report.addWarnings("this node cannot save the state of rollouts: " + e.getMessage());
    }
    rollouts.values().forEach(LiveRollout::publish);
    published = rollouts;
    ports.names().steerBy(rollouts);
    latestViews =
        decisions.stream()
            .collect(Collectors.toMap(each -> each.rollout().id.model(), Decided::view));
    status = report.build();
    reports.update(status.getRolloutsList());
    decisions.forEach(this::execute);
  }

  private void save(LiveRollout rollout, RolloutInfo info) {
    RolloutState state = rollout.storedState();
    reports.recordSteps(file.get(rollout.id).orElse(rollout.predecessor), state, info);
    file.put(state);
  }

  private void execute(Decided decided) {
    LiveRollout rollout = decided.rollout();
    if (!rollout.publishedState().getPhase().equals(RolloutProgress.Phase.REVERTED.name())) {
      ports.models().findFarHolders(rollout.id.model(), rollout.split().to());
    }
    Operation operation = decided.effects().operation();
    if (operation != null) {
      var _ =
          LiveRollout.unlessForbidden(
                  operation,
                  ports.obstacles().apply(rollout.id.model()).orElse(null),
                  () -> rollout.begin(operation, ports.models()))
              .whenCompleteAsync(
                  (done, error) -> rollout.onEnded(operation, decided.view().self().name(), error),
                  thread);
    }
    decided.effects().peers().forEach(peer -> exchangeWith(peer, rollout));
  }

  private void exchangeWith(NodeId peer, LiveRollout rollout) {
    RolloutState state = rollout.publishedState();
    boolean running = state.getPhase().equals(RolloutProgress.Phase.RUNNING.name());
    ports
        .updates()
        .send(
            peer,
            state.getModel(),
            state.toBuilder().clearSamples().build(),
            running ? METERED_SAMPLES_PERIOD : METERED_HEARTBEAT,
            () -> RolloutPeerService.call(ports.peers(), peer, state, rollout::receive));
  }

  @Override
  public void close() {
    thread.close();
  }

  private final class RolloutRounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return started;
    }

    @Override
    public void runRound() {
      tick();
    }

    @Override
    public long intervalNanos() {
      return Rollout.ROUND_NANOS;
    }
  }
}
