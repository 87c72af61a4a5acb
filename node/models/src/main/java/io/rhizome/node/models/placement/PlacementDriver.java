// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.scheduler.placement.Move;
import io.rhizome.scheduler.placement.NodeReport;
import io.rhizome.scheduler.placement.PlacementNode;
import io.rhizome.scheduler.placement.Shards;
import io.rhizome.scheduler.placement.protocol.IntentRunner;
import io.rhizome.scheduler.placement.protocol.PlacementAgent;
import io.rhizome.scheduler.placement.protocol.PlacementTiming;
import io.rhizome.scheduler.placement.protocol.ReportTerm;
import io.rhizome.scheduler.placement.protocol.ShardOwner;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drives {@link PlacementAgent} and {@link ShardOwner} one step at a time. Without Placement
 * documents no rounds run, and nothing is sent or counted. Thread-safe.
 */
public final class PlacementDriver implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(PlacementDriver.class);

  /** The longest wait for a peer's report. A call may last minutes while its link is busy. */
  private static final Duration REPORT_LIMIT = Duration.ofSeconds(15);

  /** Commands and the console give up after 10 s. A metered report that is late is still cached. */
  private static final Duration SURVEY_LIMIT = Duration.ofSeconds(8);

  private final PlacementFacts view;
  private final LivePlacementPolicy policy;
  private final LocalReplicas replicas;
  private final PlacementPeers peers;
  private final CopyCounts counts;
  private final EventSink events;
  private final IntentRunner runner = new IntentRunner(new ReplicaHost());
  private final PlacementAgent agent;
  private final ShardOwner owner;
  private final RoundDriver thread;
  private final NodeRuntime runtime;
  private final SurveyCache meteredReports;
  private volatile boolean started;
  private volatile boolean progressed;
  private volatile boolean policyChanged;

  /** Creates a driver that does nothing before {@link #start}. */
  PlacementDriver(
      PlacementFacts view,
      LivePlacementPolicy policy,
      LocalReplicas replicas,
      PlacementPeers peers,
      CopyCounts counts,
      EventSink events,
      NodeRuntime runtime) {
    this.counts = counts;
    this.events = events;
    this.view = view;
    this.policy = policy;
    this.replicas = replicas;
    this.peers = peers;
    this.runtime = runtime;
    meteredReports = new SurveyCache(id -> runtime.orTimeout(peers.reportOf(id), REPORT_LIMIT));
    thread = runtime.rounds("placement", new PlacementRounds());
    agent = new PlacementAgent(view, policy, this::send, runner);
    owner = new ShardOwner(view, policy);
    replicas.meter.onActivity(thread::onEvent);
  }

  /** Takes part in placement. Call it after the node has loaded the models of its last run. */
  public void start() {
    started = true;
    onPolicyChange();
  }

  /** Begins the rounds if policy has got its first Placement, and ends their rest. */
  public void onPolicyChange() {
    policyChanged = true;
    thread.wake();
    thread.onEvent();
  }

  void onMembershipChange() {
    thread.onEvent();
  }

  private void send(PlacementAgent.Call call) {
    NodeId self = view.membership().self();
    CompletableFuture<ShardOwner.Answer> answer =
        call.owner().equals(self)
            ? onReport(self, call.shards(), call.report(), ReportTerm.ROUND)
            : peers.report(self, call);
    var _ =
        answer.whenComplete((reply, error) ->
            thread.execute(() -> {
              if (error == null) {
                agent.onAnswer(runtime.nanos(), call, reply);
              } else {
                log.debug(
                    "owner {} does not answer: {}", call.owner().shortName(), error.toString());
                agent.onFailure(call);
              }
            }));
  }

  /** Answers a report. Fails if this node does not plan, so that the next node takes over. */
  CompletableFuture<ShardOwner.Answer> onReport(
      NodeId from, Shards shards, NodeReport report, ReportTerm term) {
    if (view.isOutOfSight(from)) {
      // The sender's policy may not say yet that both sites are leaves.
      return CompletableFuture.failedFuture(
          new IllegalStateException("this node plans for no other leaf"));
    }
    return thread.isRunning() && policy.isEnforcing()
        ? thread.submit(() -> {
          if (!from.equals(view.membership().self())) {
            thread.onEvent();
          }
          return owner.onReport(runtime.nanos(), from, shards, report, term);
        })
        : CompletableFuture.failedFuture(
            new IllegalStateException("this node enforces no Placement"));
  }

  /** Lets the next round report to an owner that asks for it. */
  CompletableFuture<?> onReportWanted(NodeId owner) {
    return thread.submit(() -> {
      agent.onReportWanted(owner);
      thread.onEvent();
      return owner;
    });
  }

  /** The report of this node for all models. */
  CompletableFuture<NodeReport> report() {
    return runtime.orTimeout(
        thread.submit(agent::report), Duration.ofSeconds(PlacementPeers.SURVEY_SECONDS));
  }

  /** Asks all living nodes for their reports. Blocks for {@link #SURVEY_LIMIT} at most. */
  List<PlacementNode> survey() {
    MembershipView members = view.membership();
    Map<NodeId, NodeReport> reports = new ConcurrentHashMap<>();
    Map<Boolean, List<Member>> byLink =
        members.members().values().stream()
            .filter(member -> member.status().usable() && !member.id().equals(members.self()))
            .collect(Collectors.partitioningBy(member -> view.isMetered(member.id())));
    Map<NodeId, CompletableFuture<NodeReport>> calls =
        meteredReports.reports(byLink.getOrDefault(true, List.of()), runtime.nanos());
    calls.put(members.self(), report());
    byLink
        .getOrDefault(false, List.of())
        .forEach(member -> calls.put(member.id(), peers.reportOf(member.id())));
    // A node whose call fails or is late appears as not reporting.
    CompletableFuture<?>[] answers =
        calls.entrySet().stream()
            .map(call -> call.getValue().thenAccept(report -> reports.put(call.getKey(), report)))
            .toArray(CompletableFuture<?>[]::new);
    runtime
        .orTimeout(CompletableFuture.allOf(answers), SURVEY_LIMIT)
        .exceptionally(error -> null)
        .join();
    return PlacementNode.of(view, Map.copyOf(reports), model -> true);
  }

  @Override
  public void close() {
    thread.close();
  }

  private final class PlacementRounds implements RoundDriver.Rounds {
    private boolean canSleep;
    private long lastNanos;

    @Override
    public boolean hasWork() {
      return started && policy.hasDocuments();
    }

    @Override
    public void runRound() {
      if (canSleep) {
        canSleep = false;
        countSkippedRounds();
      }
      lastNanos = runtime.nanos();
      replicas.meter.update(lastNanos);
      if (progressed) {
        progressed = false;
        runner.onProgress();
      }
      if (policyChanged) {
        policyChanged = false;
        agent.onPolicyChange();
      }
      owner.onRound(runtime.nanos()).forEach(peers::wantReport);
      if (policy.isEnforcing()) {
        agent.onRound(runtime.nanos());
      }
      counts.onRound();
      canSleep =
          (agent.canSleep() || !policy.isEnforcing())
              && !policy.hasRollouts()
              && owner.canSleep()
              && counts.canSleep();
    }

    private void countSkippedRounds() {
      long roundNanos = intervalNanos();
      long passed = (runtime.nanos() - lastNanos + roundNanos / 2) / roundNanos;
      // Any more than a sleep is a pause of the process.
      int skipped = (int) Math.min(passed - 1, RoundDriver.SLEEP_ROUNDS);
      if (skipped > 0) {
        agent.skipRounds(skipped);
        owner.skipRounds(skipped);
        replicas.skipRounds(skipped);
        replicas.meter.skipTo(lastNanos + skipped * roundNanos);
        counts.onSlept();
      }
    }

    @Override
    public boolean canSleep() {
      return canSleep;
    }

    @Override
    public long intervalNanos() {
      return PlacementTiming.roundNanos(view.membership());
    }

    @Override
    public void onRunning(boolean running) {
      replicas.meter.setCounting(running);
      if (!running) {
        counts.clear();
      }
    }
  }

  private final class ReplicaHost implements IntentRunner.Host {
    @Override
    public NodeReport measure() {
      return replicas.measure(agent.isResting());
    }

    @Override
    public void begin(Move intent) {
      log.info("placement: {} {}: {}", intent.action(), intent.key(), intent.reason().text());
      var _ =
          replicas
              .execute(intent, () -> progressed = true)
              .whenComplete((done, error) -> thread.execute(() -> end(intent, error)));
    }

    private void end(Move intent, @Nullable Throwable error) {
      String message = error == null ? null : String.valueOf(error.getMessage());
      if (message != null) {
        log.warn("placement: {} {} failed: {}", intent.action(), intent.key(), message);
      }
      record(intent, message);
      runner.onEnded(intent, message);
    }

    private void record(Move intent, @Nullable String error) {
      String done =
          switch (intent.action()) {
            case LOAD -> "loaded";
            case STORE, FETCH -> "stored";
            case UNLOAD -> "unloaded";
          };
      MembershipView members = view.membership();
      Map<String, String> labels =
          members
              .member(members.self())
              .map(self -> (Map<String, String>) self.state().labels())
              .orElse(Map.of());
      String node = labels.getOrDefault("name", members.self().shortName());
      events.record(
          error == null ? "model-" + done : "model-move-failed",
          intent.key().model(),
          labels.getOrDefault("site", ""),
          error == null
              ? "Placement %s %s on %s: %s."
                  .formatted(done, intent.key(), node, intent.reason().text())
              : "%s could not be %s on %s: %s".formatted(intent.key(), done, node, error));
    }
  }
}
