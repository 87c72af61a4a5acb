// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.WallClock;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Injects each {@link FaultKind} into a mesh. Not thread-safe. */
final class Faults {
  private static final Duration STOP_LIMIT = Duration.ofMinutes(2);
  private static final Pattern PRINTED_COMMAND = Pattern.compile("`rhizome ([^`]+)`");

  private final StormMesh mesh;
  private final History history;

  /** Ends a fault, and returns once its nodes are ready. */
  interface Repair {
    void run() throws IOException, InterruptedException;
  }

  /**
   * The problem by which a lasting fault must show.
   *
   * @param kinds the kinds of which it must have one; empty if no problem is promised
   * @param name a word that its subject or summary must have
   * @param host a host at the site of the fault
   */
  record Symptom(Set<String> kinds, String name, String host) {
    static final Symptom NONE = new Symptom(Set.of(), "", "");

    /** Returns the problem in an answer of {@code /admin/v1/problems}. */
    Optional<JsonNode> findIn(JsonNode answer) {
      return answer
          .path("problems")
          .valueStream()
          .filter(problem -> kinds.contains(problem.path("kind").asText()))
          .filter(problem ->
              problem.path("subject").asText().contains(name)
                  || problem.path("summary").asText().contains(name))
          .findFirst();
    }
  }

  /** A fault that has begun. */
  record Active(String where, Impact impact, Symptom symptom, Repair repair) {}

  Faults(StormMesh mesh, History history) {
    this.mesh = mesh;
    this.history = history;
  }

  Active begin(StormPlan.Strike strike) throws IOException, InterruptedException {
    String host = strike.host();
    return switch (strike.kind()) {
      case KILL -> kill(host);
      case FREEZE -> freeze(host);
      case PAUSE -> pause(host);
      case FULL_DISK -> fillDisk(host);
      case READ_ONLY_DISK -> abortDisk(host);
      case WRONG_CLOCK -> setClockWrong(strike);
      case STOP_LEADER -> stop(findLeader().orElse(host));
      case KILL_ALL -> killAll();
      case CUT_SITE -> cutSite(host);
      case BROKEN_LINK -> breakLink(host, strike.choose(foundersElsewhere(host)));
      case ONE_WAY_LINK -> dropOneWay(host, strike.choose(foundersElsewhere(host)));
      case SPLIT_SITE -> splitSite(host);
      case THIN_LINK -> thinLink(site(host));
      case NAT_RESET -> resetNat(host);
      case SILENT_ENGINE -> silenceEngine(host);
      case STOPPED_BROKER -> stopBroker(host);
      case FAILING_WEBHOOK -> failWebhook(host);
    };
  }

  private NodeProcess process(String host) {
    return mesh.node(host).process();
  }

  private WanHost machine(String host) {
    return mesh.node(host).host();
  }

  private WanSite site(String host) {
    return machine(host).site();
  }

  private Symptom naming(String host, String... kinds) {
    return new Symptom(Set.of(kinds), mesh.node(host).name(), host);
  }

  private Active down(String host, Repair repair) {
    Symptom absent = naming(host, "node-absent", "site-absent");
    return new Active(host, Impact.on(Impact.Effect.DOWN, host), absent, repair);
  }

  private Active kill(String host) {
    process(host).kill();
    return down(host, () -> mesh.start(List.of(host)));
  }

  private Active freeze(String host) throws IOException, InterruptedException {
    process(host).suspend();
    return down(host, process(host)::resume);
  }

  private Optional<String> findLeader() throws IOException, InterruptedException {
    for (String host : Layout.HOSTS) {
      if (mesh.at(host).admin("policy/status").path("role").asText().equals("LEADER")) {
        return Optional.of(host);
      }
    }
    return Optional.empty();
  }

  private Active stop(String host) throws InterruptedException {
    process(host).terminate();
    // A slow machine may miss the node's own limit for a stop, so the status proves nothing.
    history.note(host + " ended with status " + process(host).awaitExit(STOP_LIMIT));
    return down(host, () -> mesh.start(List.of(host)));
  }

  private Active killAll() {
    Layout.HOSTS.forEach(host -> process(host).kill());
    Impact impact = Impact.on(Impact.Effect.DOWN, Layout.HOSTS.toArray(String[]::new));
    return new Active("everywhere", impact, Symptom.NONE, () -> mesh.start(Layout.HOSTS));
  }

  private Active pause(String host) throws IOException, InterruptedException {
    mesh.at(host).operate("node", "pause").orThrow();
    Symptom paused = naming(host, "node-paused");
    return new Active(
        host, Impact.on(Impact.Effect.NOT_SERVING, host), paused, () -> runRemedy(paused));
  }

  /** Runs the command in a problem's remedy, as it is printed, at the node that has the problem. */
  private void runRemedy(Symptom symptom) throws IOException, InterruptedException {
    JsonNode problems = mesh.at(symptom.host()).admin("problems");
    String remedy = symptom.findIn(problems).map(one -> one.path("remedy").asText()).orElse("");
    Matcher command = PRINTED_COMMAND.matcher(remedy);
    if (!command.find()) {
      throw new IllegalStateException("no remedy has a command for " + symptom + ": " + problems);
    }
    // A process on the host, because a command with --on may call another node.
    mesh.node(symptom.host()).operate(command.group(1).split(" ", -1));
  }

  private Active fillDisk(String host) throws IOException, InterruptedException {
    var _ = mesh.disk(host).fill();
    return diskFault(host, mesh.disk(host)::free);
  }

  /** A failed file system cannot be mounted anew while it is in use, so its repair is a restart. */
  private Active abortDisk(String host) throws IOException, InterruptedException {
    mesh.disk(host).abort();
    return diskFault(
        host,
        () -> {
          long beginMillis = history.nowMillis();
          if (!process(host).isAlive()) {
            history.violate(Nemesis.KEEPS_RUNNING, host + " ended on its read-only disk");
          }
          process(host).kill();
          mesh.disk(host).repair();
          mesh.start(List.of(host));
          Impact down = Impact.on(Impact.Effect.DOWN, host);
          history.add(new Event.Fault("repair " + host, beginMillis, history.nowMillis(), down));
        });
  }

  private Active diskFault(String host, Repair repair) {
    return new Active(host, Impact.on(Impact.Effect.DISK, host), naming(host, "disk-full"), repair);
  }

  private Active setClockWrong(StormPlan.Strike strike) throws IOException {
    String host = strike.host();
    Duration offset =
        strike.choose(List.of(Duration.ofDays(1), Duration.ofDays(-1), WallClock.offsetTo1970()));
    mesh.clock(host).setOffset(offset);
    return new Active(
        host + " by " + offset.toDays() + " days",
        Impact.NONE,
        naming(host, "clock-wrong"),
        () -> mesh.clock(host).setOffset(Duration.ZERO));
  }

  private static List<String> foundersElsewhere(String host) {
    return Layout.NEW_FOUNDERS.stream().filter(other -> !isSameSite(host, other)).toList();
  }

  private static boolean isSameSite(String one, String other) {
    return Layout.siteOf(one).equals(Layout.siteOf(other));
  }

  /** Describes the loss of all links between a host's site and the others. */
  private static Impact isolation(String host) {
    Set<String> links = new TreeSet<>();
    for (String inside : Layout.hostsAt(Layout.siteOf(host))) {
      Layout.HOSTS.stream()
          .filter(other -> !isSameSite(host, other))
          .forEach(other -> links.add(Impact.link(inside, other)));
    }
    return new Impact(Impact.Effect.NONE, Set.of(), links, Set.of());
  }

  private Active cutSite(String host) {
    WanSite site = site(host);
    site.cut();
    return new Active(site.name(), isolation(host), naming(host, "site-absent"), site::restore);
  }

  private Active resetNat(String host) throws IOException, InterruptedException {
    site(host).forgetConnections();
    return new Active(site(host).name(), isolation(host), Symptom.NONE, () -> {});
  }

  private static Active thinLink(WanSite site) {
    WanLink usual = site.link();
    site.setLink(usual.withKbit(1_000).withLoss(0.02));
    return new Active(site.name(), Impact.NONE, Symptom.NONE, () -> site.setLink(usual));
  }

  private Active breakLink(String host, String other) throws IOException, InterruptedException {
    mesh.bed().cut(machine(host), machine(other));
    return brokenLinks(host + " and " + other, host, List.of(host), List.of(other));
  }

  private Active dropOneWay(String host, String other) throws IOException, InterruptedException {
    List<String> senders = Layout.hostsAt(Layout.siteOf(host));
    List<String> receivers = Layout.hostsAt(Layout.siteOf(other));
    for (String sender : senders) {
      for (String receiver : receivers) {
        mesh.bed().cutOneWay(machine(sender), machine(receiver));
      }
    }
    return brokenLinks(senders + " to " + receivers, host, senders, receivers);
  }

  private Active splitSite(String host) throws IOException, InterruptedException {
    List<String> others = new ArrayList<>(Layout.hostsAt(Layout.siteOf(host)));
    others.remove(host);
    for (String other : others) {
      mesh.bed().cut(machine(host), machine(other));
    }
    return brokenLinks(host + " from " + others, host, List.of(host), others);
  }

  /** Describes broken links between two groups. */
  private Active brokenLinks(String where, String host, List<String> ones, List<String> others) {
    Set<String> broken = new TreeSet<>();
    for (String one : ones) {
      for (String other : others) {
        broken.add(Impact.link(one, other));
      }
    }
    Impact impact = new Impact(Impact.Effect.NONE, Set.of(), Set.of(), broken);
    return new Active(where, impact, naming(host, "link-broken"), mesh.bed()::heal);
  }

  private Active silenceEngine(String host) {
    MockEngine engine = mesh.engine(host);
    engine.fail(MockEngine.Fault.HANG);
    return new Active(
        host,
        Impact.on(Impact.Effect.NOT_SERVING, host),
        naming(host, "engine-down"),
        () -> {
          // The mock never answers what it got while it hung, so it ends as a restart would.
          engine.fail(MockEngine.Fault.NONE);
          engine.disconnect();
        });
  }

  private Active stopBroker(String host) throws InterruptedException {
    Mosquitto broker = mesh.broker();
    synchronized (broker) {
      broker.stop();
    }
    Symptom down = new Symptom(Set.of("pipeline-down"), Layout.PIPELINE, host);
    return new Active(
        site(host).name(),
        Impact.NONE,
        down,
        () -> {
          synchronized (broker) {
            broker.start();
          }
        });
  }

  private Active failWebhook(String host) {
    mesh.webhook().setAway(true);
    Symptom stuck = new Symptom(Set.of("pipeline-sink"), Layout.PIPELINE, host);
    return new Active("outside", Impact.NONE, stuck, () -> mesh.webhook().setAway(false));
  }
}
