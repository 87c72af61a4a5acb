// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.storm.activities.dishonest.Dishonesty;
import io.rhizome.storm.edges.StandIn;
import io.rhizome.storm.edges.Webhook;
import io.rhizome.storm.faults.ProcessFaults;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.Mesh;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Receives the mesh's alerts at a webhook. An alert fires for a node that stays away, none fires
 * after its end, and in the end all are resolved.
 */
public final class Alerts implements Activity {
  /** Covers gossip's suspicion, the rule's 30 s, and the 15 s that the second owner waits. */
  private static final Duration FIRING_LIMIT = Duration.ofSeconds(75);

  /** A fault shows in reports for two minutes, and for one more in the window of a rule. */
  private static final Duration REPORT_DELAY = Duration.ofMinutes(3);

  private static final Duration CHECK_PAUSE = Duration.ofSeconds(5);

  /** Three faults of this length, each with its reconnection, stay below a rule's 30 s. */
  private static final Duration BLIP = Duration.ofSeconds(5);

  private static final int MAX_BLIPS = 3;

  /** A notice that arrives so soon after the pager woke was sent while it was silent. */
  private static final Duration BACKLOG_READ_TIME = Duration.ofMillis(1);

  /** The usual window of errors, five minutes, would take most of the time for recovery. */
  private static final String DOCUMENTS =
      """
      kind: Receiver
      name: pager
      spec: {url: "http://%s:%d/"}
      ---
      kind: Alert
      name: errors
      spec: {errors: {abovePercent: 5}, window: 1m, minRequests: 5}
      ---
      kind: Alert
      name: slow
      spec: {latency: {above: 10s}, window: 1m, minRequests: 5}
      """;

  private final Stage stage;
  private final World world;
  private final Mesh mesh;
  private final Map<String, Fault> faults = new TreeMap<>();

  /** The last notice of each alert, by its fingerprint. */
  private final SortedMap<String, Notice> latest = new TreeMap<>();

  private final Set<Absence> absences = new LinkedHashSet<>();

  /** An outage that has kept a node away for so long that an alert is due. */
  private record Absence(MeshNode node, Outage outage) {}

  private record Notice(JsonNode alert, String sender, Duration arrival, boolean sentWhileLeaving) {
    boolean isFiring() {
      return alert.path("status").asText().equals("firing");
    }

    String label(String name) {
      return alert.path("labels").path(name).asText();
    }

    Instant time(String field) {
      return Instant.parse(alert.path(field).asText());
    }

    /** A site that is cut off reports that in place of the nodes that it misses. */
    boolean coversAbsenceOf(MeshNode node) {
      return switch (label("kind")) {
        case "node-absent" -> label("subject").equals(node.name());
        case "site-absent" -> label("subject").equals(node.site());
        case "site-cut-off" -> true;
        default -> false;
      };
    }
  }

  public Alerts(Stage stage) {
    this.stage = stage;
    world = stage.world();
    mesh = stage.mesh();
  }

  @Override
  public void setUp() throws IOException {
    Webhook webhook = new Webhook(this::onMessage, () -> Duration.ZERO);
    StandIn pager = new StandIn(stage, "receiver", "pager", "a", webhook::listen);
    faults.putAll(StandIn.faults("pager", List.of(pager)));
    faults.put("pager-needed", new UndeliverableAlert(faults.values()));
    faults.put("alert-owners", new AlertOwnerRestarts(world, this::senderOfAbsence));
    faults.put("unsaved-alert", new UnsavedAlert(this::hasOpenAlert));
    MeshNode via = stage.permanent().get(0);
    mesh.apply(via, DOCUMENTS.formatted(pager.address(), Webhook.PORT)).orThrow();
    mesh.operate(via, "alert", "silence", "--subject", "spare", "--for", "1h").orThrow();
    mesh.operate(via, "alert", "test", "pager").orThrow();
  }

  @Override
  public Map<String, Fault> faults() {
    return faults;
  }

  @Override
  public void run() {
    while (!world.await(CHECK_PAUSE, () -> !stage.isStormy())) {
      stage.outages().forEach(this::noteAbsences);
    }
  }

  /**
   * An alert is due only if some other node ran for long enough to raise it. A paused node is
   * present, and its problem has the severity info, which the default rules leave out.
   */
  private void noteAbsences(Outage outage) {
    Duration since = world.now().minus(FIRING_LIMIT);
    if (!outage.kind().equals("pause")
        && outage.start().compareTo(since) <= 0
        && stage.members().stream().anyMatch(node -> stage.wasReachable(node, node, since))) {
      stage.members().stream()
          .filter(outage::isDown)
          .forEach(node -> absences.add(new Absence(node, outage)));
    }
  }

  private void onMessage(JsonNode message) {
    String sender = message.path("sender").asText();
    boolean leaving = !stage.members().contains(node(sender));
    Notice notice = new Notice(message.at("/alerts/0"), sender, world.now(), leaving);
    world.journal().note("gets from " + notice.sender() + ": " + message.path("text").asText());
    Notice last = latest.put(notice.alert().path("fingerprint").asText(), notice);
    if (notice.isFiring()) {
      world.reached("an alert fires");
      if (last == null || !last.isFiring()) {
        checkCause(notice);
      }
      if (last != null && !last.isFiring()) {
        checkReopening(last, notice);
      }
    }
  }

  /** The default rules wait 30 s, so a blip must page nobody. */
  private void checkCause(Notice firing) {
    List<Outage> outages = stage.outagesSince(world.now().minus(REPORT_DELAY));
    boolean blips =
        outages.stream()
            .allMatch(outage ->
                outage.length(world.now()).compareTo(BLIP) <= 0 && outage.victims().isEmpty());
    if (blips
        && outages.size() <= MAX_BLIPS
        && firing.label("kind").equals("pipeline-down")
        && stage.members().containsAll(mesh.nodes())) {
      world.violation("no alert fires for a blip", firing + " follows " + outages);
    }
  }

  /**
   * Checks a firing notice that follows a resolution. An owner that cannot ask the resolution's
   * sender prefers a duplicate to silence. A wrong clock makes the times of notices useless.
   */
  private void checkReopening(Notice end, Notice firing) {
    if (!firing.time("startsAt").isBefore(end.time("endsAt"))) {
      return;
    }
    MeshNode sender = node(firing.sender());
    if (stage.wasReachable(sender, node(end.sender()), end.arrival())
        && !mayHoldAgain(firing, end.arrival())
        && !mayHaveWrongTimes(end, firing)) {
      world.violation("no alert fires after its end", firing + " follows " + end);
    } else {
      world.reached("a fault reopens an alert");
    }
  }

  /** Returns whether a sender had a wrong clock since the cause of the alert's end. */
  private boolean mayHaveWrongTimes(Notice end, Notice firing) {
    return stage.outagesSince(end.arrival().minus(REPORT_DELAY)).stream()
        .filter(outage -> outage.kind().equals("clock"))
        .flatMap(outage -> outage.victims().stream())
        .anyMatch(node -> List.of(end.sender(), firing.sender()).contains(node.name()));
  }

  /**
   * A sender tells its heirs of a notice after the receiver has taken it. If it cannot, because it
   * is revoked or out of reach, and never returns, no node knows that a resolution is due.
   */
  private boolean isKnownToNoMember(Notice notice) {
    MeshNode sender = node(notice.sender());
    Duration from = notice.arrival().minus(Stage.GRACE);
    Duration to = notice.arrival().plusSeconds(1);
    return !stage.members().contains(sender)
        && (notice.sentWhileLeaving()
            || stage.outagesSince(from).stream()
                .filter(outage -> outage.overlaps(from, to))
                .anyMatch(outage ->
                    outage.isDown(sender)
                        || mesh.nodes().stream().anyMatch(node -> outage.separates(sender, node))));
  }

  /** Returns whether the only node sent a notice and went down, all while its disk took nothing. */
  private boolean couldNotBeSaved(Notice notice) {
    Duration sent = earliestSending(notice);
    List<Outage> outages = stage.outagesSince(sent);
    List<Duration> stops =
        outages.stream()
            .filter(ProcessFaults::endsTheProcess)
            .map(Outage::start)
            .filter(stop -> stop.compareTo(sent) >= 0)
            .toList();
    return mesh.nodes().size() == 1
        && outages.stream()
            .filter(outage -> outage.kind().equals("disk"))
            .filter(disk -> disk.overlaps(sent, notice.arrival()))
            .anyMatch(disk -> stops.stream().anyMatch(stop -> disk.overlaps(stop, stop)));
  }

  /** A silent pager reads its sockets when it wakes, so the sender may have died by the arrival. */
  private Duration earliestSending(Notice notice) {
    Duration justBefore = notice.arrival().minus(BACKLOG_READ_TIME);
    return stage.outagesSince(justBefore).stream()
        .filter(outage -> outage.kind().equals("receiver"))
        .filter(outage -> outage.overlaps(justBefore, notice.arrival()))
        .map(Outage::start)
        .findFirst()
        .orElse(notice.arrival());
  }

  private boolean mayHoldAgain(Notice firing, Duration since) {
    return firing.label("kind").equals("node-absent")
        ? !stage.wasReachable(node(firing.sender()), node(firing.label("subject")), since)
        : !stage.outagesSince(since.minus(REPORT_DELAY)).isEmpty();
  }

  private Optional<String> senderOfAbsence(String site) {
    return latest.values().stream()
        .filter(notice -> notice.isFiring() && notice.label("kind").equals("site-absent"))
        .filter(notice -> notice.label("subject").equals(site))
        .map(Notice::sender)
        .findFirst();
  }

  private boolean hasOpenAlert(MeshNode sender) {
    return latest.values().stream()
        .anyMatch(notice -> notice.isFiring() && notice.sender().equals(sender.name()));
  }

  private MeshNode node(String name) {
    return mesh.nodes().stream().filter(node -> node.name().equals(name)).findFirst().orElseThrow();
  }

  @Override
  public List<String> unmet() {
    List<String> unmet = new ArrayList<>();
    latest.values().stream()
        .filter(notice -> notice.isFiring() && !isKnownToNoMember(notice))
        .filter(notice -> !couldNotBeSaved(notice))
        .filter(notice -> !Dishonesty.explains(stage, notice.label("kind")))
        .forEach(notice -> unmet.add("an alert is not resolved: " + notice));
    absences.stream()
        .filter(absence -> !wasReported(absence))
        .forEach(absence -> unmet.add("no alert told of " + absence));
    JsonNode open = mesh.admin(stage.members().get(0), "alerts").orElse(null);
    if (open == null
        || !open.path("alerts")
            .valueStream()
            .allMatch(alert -> Dishonesty.explains(stage, alert.at("/problem/kind").asText()))) {
      unmet.add("the mesh has open alerts: " + open);
    }
    return unmet;
  }

  /** The last notice of an alert that was open during an outage has arrived since its start. */
  private boolean wasReported(Absence absence) {
    return latest.values().stream()
        .anyMatch(notice ->
            notice.coversAbsenceOf(absence.node())
                && notice.arrival().compareTo(absence.outage().start()) > 0);
  }
}
