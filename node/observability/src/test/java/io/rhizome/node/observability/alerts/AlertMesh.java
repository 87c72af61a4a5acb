// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.AlertNotice;
import io.rhizome.mesh.v1.AlertState;
import io.rhizome.mesh.v1.GetAlertStateRequest;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.base.outbound.PostResponse;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.observability.alerts.rules.AlertPolicy;
import io.rhizome.node.observability.alerts.rules.AlertReceiver;
import io.rhizome.node.observability.diagnosis.ProblemTimer;
import io.rhizome.node.observability.diagnosis.SitePresence;
import io.rhizome.node.observability.reports.MeshReports;
import io.rhizome.node.observability.reports.Minutes;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.protocol.reports.ReportSum;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.ListAlertsResponse;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The alerts of six nodes in virtual time. Sites a and b form the region eu, and site c the region
 * us. A node's name is its site and a number.
 */
final class AlertMesh {
  private static final List<String> NAMES = List.of("a1", "a2", "b1", "b2", "c1", "c2");

  /** The notices that arrived, as "RECEIVER firing|resolved KIND SUBJECT", and their senders. */
  final List<String> told = new ArrayList<>();

  final List<String> senders = new ArrayList<>();
  final Set<String> events = new LinkedHashSet<>();
  final Set<String> dead = new HashSet<>();
  final Set<String> retired = new HashSet<>();

  /** The nodes that gossip counts as present, although they do nothing. */
  final Set<String> frozen = new HashSet<>();

  /** The error of a node's wall clock, by its name. */
  final Map<String, Long> clockErrorMillis = new HashMap<>();

  /** Makes the next sender crash after the receiver has taken its message. */
  boolean crashesSender;

  final Set<String> cutSites = new HashSet<>();

  /**
   * The content of each site's reports, beside its nodes' problems. A site without an entry does
   * not report.
   */
  final Map<String, Report.Builder> reports = new TreeMap<>();

  /** The problems that all nodes see, and none reports. */
  final List<Problem> shared = new ArrayList<>();

  /** The problems that only one node sees and reports, by its name. */
  final Map<String, Problem> local = new HashMap<>();

  /** Tests whether a node reaches a receiver. */
  BiPredicate<String, String> reaches = (node, receiver) -> true;

  /** The deliveries that a round has started. They end after it, as on a real node. */
  private final List<Runnable> deliveries = new ArrayList<>();

  private final Path directory;
  private final Map<String, AlertRounds> nodes = new TreeMap<>();
  private final Map<String, ProblemTimer> timers = new HashMap<>();
  private final List<Report> minutes = new ArrayList<>();
  private final SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
  private AlertPolicy policy = AlertPolicy.of(PolicySnapshot.EMPTY);
  private long nowMillis = Instant.parse("2030-01-01T00:00:00Z").toEpochMilli();

  AlertMesh(Path directory) {
    this.directory = directory;
    List.of("a", "b", "c").forEach(site -> reports.put(site, Report.newBuilder().setSite(site)));
    NAMES.forEach(this::start);
  }

  void start(String name) {
    dead.remove(name);
    ProblemTimer ofShared = new ProblemTimer();
    timers.put(name, new ProblemTimer());
    nodes.put(
        name,
        new AlertRounds(
            id(name),
            StateDirectory.open(directory.resolve(name)),
            new AlertRounds.Ports(
                () -> policy,
                () -> sample(name, ofShared),
                new Reports(name),
                (kind, subject, site, text, occurrence) -> events.add(text),
                (peer, request) -> ask(name, peer, request),
                (receiver, notices) -> receive(name, receiver, notices),
                deliveries::add,
                () -> nowMillis + clockErrorMillis.getOrDefault(name, 0L))));
  }

  void apply(String kind, String name, String spec) {
    var document =
        ResourceYaml.parse("test", "{kind: %s, name: %s, spec: %s}".formatted(kind, name, spec))
            .get(0);
    resources.put(
        document.key(), new Resource(document.key(), 1, document.body(), "operator:test", 0));
    policy = AlertPolicy.of(new PolicySnapshot(1, resources));
  }

  void see(String name, PipelineSighting seen) {
    Objects.requireNonNull(nodes.get(name)).onSighting(seen);
  }

  void run(int seconds) {
    for (int second = 0; second < seconds; second += 2) {
      nowMillis += 2_000;
      nodes.forEach((name, node) -> {
        if (!dead.contains(name) && !frozen.contains(name)) {
          runRound(name, node);
        }
      });
      if (nowMillis % 60_000 == 0) {
        reports.forEach(this::closeMinute);
      }
    }
  }

  private void runRound(String name, AlertRounds node) {
    try {
      node.runRound();
      while (!deliveries.isEmpty()) {
        deliveries.remove(0).run();
      }
    } catch (Crash e) {
      deliveries.clear();
      dead.add(name);
    }
  }

  /** Ends a round as the end of the process would: no handler of exceptions sees it. */
  private static final class Crash extends Error {
    private static final long serialVersionUID = 1L;
  }

  void retire(String... names) {
    dead.addAll(List.of(names));
    retired.addAll(List.of(names));
  }

  private long nowNanos() {
    return TimeUnit.MILLISECONDS.toNanos(nowMillis);
  }

  private void closeMinute(String site, Report.Builder content) {
    ReportSum sum = new ReportSum().add(content.build());
    timers.forEach((name, timer) -> {
      if (site(name).equals(site) && !dead.contains(name)) {
        Report.Builder report = Report.newBuilder();
        timer.addToReport(report, nowNanos());
        sum.add(report.build());
      }
    });
    minutes.add(sum.toReport(site).setMinute(Minutes.of(nowMillis) - 1).setMinutes(1).build());
  }

  /** The owners of a region while all nodes are present. */
  String owner(String region, int rank) {
    return view("a1").ofRegion(region).get(rank).name();
  }

  ListAlertsResponse list(String name) {
    return AlertSurvey.list(
            policy,
            view(name),
            peer -> ask(name, peer, GetAlertStateRequest.getDefaultInstance()),
            nowMillis)
        .join();
  }

  private static NodeId id(String name) {
    return NodeId.ofPublicKey(name.getBytes(StandardCharsets.UTF_8));
  }

  private static String site(String name) {
    return name.substring(0, 1);
  }

  private boolean sees(String from, String to) {
    return !dead.contains(to) && cutSites.contains(site(from)) == cutSites.contains(site(to));
  }

  private ReportOwners view(String from) {
    return new ReportOwners(
        NAMES.stream()
            .filter(name -> !retired.contains(name))
            .map(name ->
                new ReportingNode(
                    id(name),
                    name,
                    site(name),
                    name.startsWith("c") ? "us" : "eu",
                    sees(from, name),
                    false))
            .toList(),
        (a, b) -> false);
  }

  private Map<Problem, Long> sample(String name, ProblemTimer ofShared) {
    Map<Problem, Long> held =
        new LinkedHashMap<>(
            ofShared.sample(new SitePresence(view(name)).causes(problems(name)), nowNanos()));
    held.putAll(
        Objects.requireNonNull(timers.get(name))
            .sample(Stream.ofNullable(local.get(name)).toList(), nowNanos()));
    return held;
  }

  private List<Problem> problems(String from) {
    List<Problem> problems = new ArrayList<>(new SitePresence(view(from)).problems());
    problems.addAll(shared);
    NAMES.stream()
        .filter(name -> !sees(from, name) && !retired.contains(name))
        .forEach(
            name -> problems.add(ProblemKind.NODE_ABSENT.of(name, site(name), "away", "start it")));
    if (cutSites.contains(site(from))) {
      problems.add(ProblemKind.POLICY_OLD.of(from, site(from), "old", "reach the voters"));
      problems.add(ProblemKind.MODEL_DOWN.of("far", "", "down", "start a holder"));
    }
    return problems;
  }

  private CompletableFuture<AlertState> ask(
      String from, NodeId peer, GetAlertStateRequest request) {
    String to = view(from).node(peer).orElseThrow().name();
    return sees(from, to) && !frozen.contains(to)
        ? completedFuture(Objects.requireNonNull(nodes.get(to)).state(request))
        : CompletableFuture.failedFuture(new IOException("no path"));
  }

  private PostResponse receive(String from, AlertReceiver receiver, List<AlertNotice> notices)
      throws IOException {
    if (!reaches.test(from, receiver.name())) {
      throw new IOException("cannot connect");
    }
    for (AlertNotice notice : notices) {
      var problem = notice.getAlert().getProblem();
      told.add(
          String.join(
              " ",
              receiver.name(),
              notice.getResolved() ? "resolved" : "firing",
              problem.getKind(),
              problem.getSubject()));
      senders.add(from);
    }
    if (crashesSender) {
      crashesSender = false;
      throw new Crash();
    }
    return PostResponse.of(200);
  }

  private final class Reports implements MeshReports {
    private final String self;

    Reports(String self) {
      this.self = self;
    }

    @Override
    public CompletableFuture<ReportAnswer> read(ReportQuery query) {
      ReportAnswer.Builder answer = ReportAnswer.newBuilder();
      List<String> sites = owners().sitesIn(query.getRegion());
      List<Report> readable =
          minutes.stream()
              .filter(report -> sites.contains(report.getSite()))
              .filter(report ->
                  sees(self, report.getSite() + "1") || sees(self, report.getSite() + "2"))
              .filter(report -> report.getMinute() >= Minutes.of(query.getFromMillis()))
              .filter(report -> report.getMinute() < Minutes.of(query.getToMillis()))
              .toList();
      if (query.getStepMinutes() == 1) {
        answer.addAllReports(readable);
      } else {
        // The newest minute of a site stands for the whole window of an objective.
        Map<String, Report> newest = new TreeMap<>();
        readable.forEach(report -> newest.put(report.getSite(), report));
        answer.addAllReports(newest.values());
      }
      return completedFuture(answer.build());
    }

    @Override
    public CompletableFuture<EventAnswer> events(EventQuery query) {
      throw new UnsupportedOperationException();
    }

    @Override
    public ReportOwners owners() {
      return view(self);
    }

    @Override
    public void watchNodes(Consumer<List<Report>> watcher) {}

    @Override
    public boolean maySeeSamples(NodeId node) {
      return false;
    }

    @Override
    public void contribute(Consumer<Report.Builder> contributor) {
      throw new UnsupportedOperationException();
    }
  }

  Report.Builder report(String site) {
    return Objects.requireNonNull(reports.get(site));
  }
}
