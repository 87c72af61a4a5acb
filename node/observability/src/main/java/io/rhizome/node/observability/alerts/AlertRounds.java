// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.GetAlertStateRequest;
import io.rhizome.mesh.v1.TrackedAlert;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Observation;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.queue.DiskQueue;
import io.rhizome.node.base.runtime.BackgroundTask;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.observability.alerts.rules.AlertFindings;
import io.rhizome.node.observability.alerts.rules.AlertOwners;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.alerts.rules.AlertRule;
import io.rhizome.node.observability.alerts.rules.AlertTracker;
import io.rhizome.node.observability.alerts.rules.DeliveryLog;
import io.rhizome.node.observability.diagnosis.ReportedProblems;
import io.rhizome.node.observability.diagnosis.SitePresence;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.v1.AlertInfo;
import io.rhizome.v1.ProblemInfo;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One node's part in alerts. A round checks the rules against problems and reports, steps the
 * {@link AlertTracker}, queues its notices, and starts their delivery. One thread runs the rounds;
 * the other methods are thread-safe and do not block.
 */
final class AlertRounds {
  private static final Logger log = LoggerFactory.getLogger(AlertRounds.class);

  /** The bound of a receiver's queue, which holds some 10,000 notices. */
  private static final long QUEUE_BYTES = 4L << 20;

  /** The nodes of other regions that check the rules of a region without owners of its own. */
  private static final int HELPERS = 2;

  /** A site's problems count as known if it has reported within this time. */
  private static final long PROBLEM_WINDOW_MILLIS = 300_000;

  /**
   * The world of a node's alerts.
   *
   * @param problems the problems that this node sees, each with the milliseconds that it has held
   * @param peers asks another node for its state; the result must complete
   * @param deliveries runs the deliveries, which block, one for each receiver at a time
   */
  record Ports(
      Supplier<AlertPolicy> policy,
      Supplier<Map<Problem, Long>> problems,
      MeshReports reports,
      EventSink events,
      BiFunction<NodeId, GetAlertStateRequest, CompletableFuture<AlertState>> peers,
      AlertOutbox.Sender sender,
      Executor deliveries,
      LongSupplier wallMillis) {}

  /** A further event waits only if fewer than this many do. */
  private static final int MAX_EVENTS = 1_000;

  private static final GrowthLimit OPEN_ALERTS =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "open alerts",
          AlertTracker.MAX_ALERTS,
          "further alerts are not sent; narrow the Alert documents, or divide the sites among more regions");

  /** The alert that an event raises or prolongs. */
  private record EventKey(String rule, Problem.Key subject) {}

  /** The first event of each alert since the last round. */
  private final Map<EventKey, Problem> events = new ConcurrentHashMap<>();

  private final NodeId self;
  private final Path directory;
  private final StateFile<AlertState> file;
  private final Ports ports;
  private final ReportCache cache;
  private final AlertTracker tracker;
  private final DeliveryLog deliveryLog;
  private final DeliveryExchange exchange;
  private final Map<String, AlertOutbox> outboxes = new ConcurrentHashMap<>();
  private final Map<String, BackgroundTask> deliveryTasks = new HashMap<>();
  private volatile List<TrackedAlert> alerts;
  private volatile AlertState savedLog;

  AlertRounds(NodeId self, StateDirectory directory, Ports ports) {
    this.self = self;
    this.directory = directory.path();
    // Without the file, open alerts are sent again, unless the other owners recall their delivery.
    file = directory.file("state", StateFormat.fetched(NodeFiles.codecOf(AlertState.parser())));
    this.ports = ports;
    cache = new ReportCache(ports.reports());
    AlertState saved = file.read().orElse(AlertState.getDefaultInstance());
    deliveryLog = new DeliveryLog(self, saved);
    savedLog = deliveryLog.toSave();
    exchange = new DeliveryExchange(self, deliveryLog, ports.peers());
    tracker =
        new AlertTracker(self, deliveryLog, saved.getAlertsList(), ports.wallMillis().getAsLong());
    alerts = tracker.alerts();
  }

  boolean hasWork() {
    return !ports.policy().get().rules().isEmpty() || !alerts.isEmpty();
  }

  /** The open alerts and the deliveries that this node knows, with those that the caller shares. */
  AlertState state(GetAlertStateRequest request) {
    deliveryLog.merge(request.getSharedList());
    Set<Long> asked = Set.copyOf(request.getDeliveriesOfList());
    AlertState.Builder state =
        AlertState.newBuilder().addAllAlerts(asked.isEmpty() ? alerts : List.of());
    deliveryLog.entries().stream()
        .filter(delivery -> asked.isEmpty() || asked.contains(delivery.getAlertId()))
        .forEach(state::addDeliveries);
    return state.build();
  }

  Optional<Problem> limitProblem() {
    return OPEN_ALERTS.checkOwn("alerts", alerts.size()).or(deliveryLog::limitProblem);
  }

  /** The outbox of each receiver, by name. */
  Map<String, AlertOutbox> outboxes() {
    return outboxes;
  }

  /** Queues a notice that no rule has made. Call it on the thread of the rounds. */
  void queue(String receiver, AlertNotice notice) {
    openOutboxes(ports.policy().get());
    Optional.ofNullable(outboxes.get(receiver)).ifPresent(outbox -> outbox.add(List.of(notice)));
  }

  /** Notes what a pipeline of this node has seen, for the next round. */
  void onSighting(PipelineSighting seen) {
    for (AlertRule rule : ports.policy().get().rules()) {
      rule.check(seen)
          .filter(event -> events.size() < MAX_EVENTS)
          .ifPresent(event -> events.putIfAbsent(new EventKey(rule.name(), event.key()), event));
    }
  }

  void runRound() {
    long now = ports.wallMillis().getAsLong();
    AlertPolicy policy = ports.policy().get();
    ReportOwners view = ports.reports().owners();
    AlertOwners owners = new AlertOwners(view);
    openOutboxes(policy);
    AlertTracker.Changes changes =
        tracker.step(
            now,
            policy,
            owners,
            find(now, policy, view),
            name -> outboxes.containsKey(name) && outboxes.get(name).hasBacklog());
    // The notices are on disk before a saved state can say that they were made.
    outboxes.forEach((name, outbox) -> outbox.add(changes.notices().getOrDefault(name, List.of())));
    alerts = tracker.alerts();
    changes.fired().forEach(alert -> recordEvent("fired", alert));
    changes.resolved().forEach(alert -> recordEvent("resolved", alert));
    deliveryTasks.values().forEach(BackgroundTask::start);
    exchange.recall(owners, now);
    exchange.share(owners, now);
    if (!changes.isEmpty() || !savedLog.equals(deliveryLog.toSave())) {
      save();
    }
  }

  private AlertFindings find(long now, AlertPolicy policy, ReportOwners view) {
    SitePresence presence = new SitePresence(view);
    ReportingNode node = view.node(self).orElse(null);
    String region = node == null ? "" : view.regionOf(node.site());
    // A former owner follows its open alerts to their end.
    List<String> helped =
        node == null
            ? List.of()
            : view.regionsHelpedBy(node, alerts.isEmpty() ? HELPERS : Integer.MAX_VALUE);
    List<String> sites =
        Stream.concat(Stream.of(region), helped.stream())
            .flatMap(each -> view.sitesIn(each).stream())
            .toList();
    AlertFindings findings =
        new AlertFindings(
            policy, site -> site.isEmpty() ? region : view.regionOf(site), sites, presence::hides);
    for (EventKey key : List.copyOf(events.keySet())) {
      findings.addEvent(key.rule(), Objects.requireNonNull(events.remove(key)), now);
    }
    // Every node samples its problems, because its reports say how long they have held.
    Map<Problem, Long> own = ports.problems().get();
    if (node == null
        || (alerts.isEmpty()
            && helped.isEmpty()
            && !deliveryLog.hasDebts(policy)
            && view.rankInRegion(self, region) == ReportOwners.Rank.NONE)) {
      return findings;
    }

    own.forEach((problem, heldMillis) ->
        findings.addProblem(
            new Observation(problem, Observation.Source.OWN_VIEW, now, heldMillis)));
    // A leaf reads its own disk. The summary of its region lies across its metered link.
    ReportQuery.Builder home =
        view.isLeaf(node.site()) && view.rankInRegion(self, region) == ReportOwners.Rank.NONE
            ? ReportQuery.newBuilder().setSite(node.site())
            : ReportQuery.newBuilder().setRegion(region);
    addReported(findings, home.build(), policy, presence, node.name(), now);
    for (String other : helped) {
      addReported(
          findings,
          ReportQuery.newBuilder().setRegion(other).build(),
          policy,
          presence,
          node.name(),
          now);
    }
    return findings;
  }

  /** Adds what the reports of one region or site show. */
  private void addReported(
      AlertFindings findings,
      ReportQuery scope,
      AlertPolicy policy,
      SitePresence presence,
      String name,
      long now) {
    ReportAnswer reported =
        cache.get(ReportedProblems.query().mergeFrom(scope).build(), PROBLEM_WINDOW_MILLIS, now);
    findings.addReportingSites(reported);
    Stream.concat(
            ReportedProblems.newest(reported, name).stream(),
            ReportedProblems.ended(reported, name).stream())
        .filter(seen -> !presence.isSymptom(seen.problem()))
        .forEach(findings::addProblem);
    ReportQuery measured = scope.toBuilder().setBySite(true).build();
    for (AlertRule rule : policy.rules()) {
      if (rule.isEnabled() && rule.windowMillis() > 0) {
        findings.addMeasured(rule, cache.get(measured, rule.windowMillis(), now), now);
      }
    }
  }

  /** Opens the outboxes of new receivers, and forgets those of deleted ones. */
  private void openOutboxes(AlertPolicy policy) {
    outboxes.keySet().removeIf(name -> policy.receiver(name).isEmpty());
    deliveryTasks.keySet().retainAll(outboxes.keySet());
    for (AlertReceiver receiver : policy.receivers()) {
      String name = receiver.name();
      if (!outboxes.containsKey(name)) {
        try {
          DiskQueue queue =
              DiskQueue.open(
                  directory.resolve("to-" + name), QUEUE_BYTES, DiskQueue.WhenFull.DROP_OLDEST);
          AlertOutbox outbox =
              new AlertOutbox(
                  queue,
                  deliveryLog,
                  ports.sender(),
                  this::askOwners,
                  this::save,
                  ports.wallMillis());
          outboxes.put(name, outbox);
          deliveryTasks.put(
              name,
              new BackgroundTask(
                  ports.deliveries(),
                  () -> ports.policy().get().receiver(name).ifPresent(to -> deliver(outbox, to))));
        } catch (IOException e) {
          log.error("the queue of receiver {} cannot be opened: {}", name, e.toString());
        }
      }
    }
  }

  /** Tells the heirs at once what was sent, because this node may be gone before the next round. */
  private void deliver(AlertOutbox outbox, AlertReceiver receiver) {
    long sentBefore = outbox.sent.sum();
    outbox.deliver(receiver);
    if (outbox.sent.sum() > sentBefore) {
      exchange.share(new AlertOwners(ports.reports().owners()), ports.wallMillis().getAsLong());
    }
  }

  private void askOwners(List<AlertNotice> notices) {
    exchange.ask(
        new AlertOwners(ports.reports().owners()), notices, ports.wallMillis().getAsLong());
  }

  /** Records an event whose text is the same at both owners, so that the history keeps it once. */
  private void recordEvent(String change, AlertInfo alert) {
    ProblemInfo problem = alert.getProblem();
    String text =
        "alert %s %s: %s %s (%s)"
            .formatted(
                alert.getRule(),
                change,
                problem.getKind(),
                problem.getSubject(),
                problem.getSeverity());
    log.info("{}: {}", text, problem.getSummary());
    ports.events().record("alert-" + change, problem.getSubject(), problem.getSite(), text);
  }

  /** Runs on the thread of the rounds, and on those that deliver. */
  private synchronized void save() {
    savedLog = deliveryLog.toSave();
    file.writeEventually(savedLog.toBuilder().addAllAlerts(alerts).build());
  }
}
