// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import static io.rhizome.node.policy.raft.WalkedSequence.check;

import io.atomix.protocols.raft.cluster.RaftMember;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Change;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/** Scripted scenarios that random walks rarely reach, checked by the same invariants. */
public final class WalkScenarios extends WalkedMesh {
  private static final long HOUR_MILLIS = 3_600_000;
  private static final Set<String> ONE_VOTER =
      Set.of("second voter", "third voter", "start on a full disk");
  private static final int LARGE_BYTES = 20_000;

  private WalkScenarios(Path directory) {
    super(7, directory);
  }

  /** Runs the named scenario in this class's loader, and returns a short summary. */
  public static String run(String name, Path directory) throws InterruptedException {
    return onAtomixThread(() -> {
      WalkScenarios scenarios = new WalkScenarios(directory);
      scenarios.found(ONE_VOTER.contains(name) ? 1 : VOTERS);
      switch (name) {
        case "blackout" -> scenarios.blackout();
        case "former leader" -> scenarios.formerLeader();
        case "full disk" -> scenarios.fullDisk();
        case "start on a full disk" -> scenarios.startOnAFullDisk();
        case "all disks full" -> scenarios.allDisksFull();
        case "compaction" -> scenarios.compaction();
        case "replay" -> scenarios.replay();
        case "replay of a snapshot" -> scenarios.replayOfASnapshot();
        case "idle" -> scenarios.idle();
        case "idle leader is lost" -> scenarios.idleLeaderIsLost();
        case "idle leader is cut off" -> scenarios.idleLeaderIsCutOff();
        case "idle links turn slow" -> scenarios.idleLinksTurnSlow();
        case "broken link" -> scenarios.brokenLink();
        case "hand-over" -> scenarios.handOver();
        case "all stop" -> scenarios.allStop();
        case "commit notice" -> scenarios.commitNotice();
        case "minority" -> scenarios.minority();
        case "outages in turn" -> scenarios.outagesInTurn();
        case "promotion" -> scenarios.promotion();
        case "second voter" -> scenarios.secondVoter();
        case "third voter" -> scenarios.thirdVoter();
        case "clock an hour ahead" -> scenarios.clock(HOUR_MILLIS);
        case "clock an hour behind" -> scenarios.clock(-HOUR_MILLIS);
        case "boots in 1970" -> scenarios.clock(-1_790_000_000_000L);
        default -> throw new IllegalArgumentException(name);
      }
      scenarios.rest();
      return scenarios.toString();
    });
  }

  private WalkingVoter leader() {
    pass(30 * SECONDS, "somebody leads", () -> voters.values().stream().anyMatch(v -> v.leads()));
    return voters.values().stream().filter(WalkingVoter::leads).findFirst().orElseThrow();
  }

  private WalkingVoter voter(NodeId node) {
    return Objects.requireNonNull(voters.get(node));
  }

  private void write(WalkingVoter through, int bytes) {
    long before = sequence.version();
    pass(20 * SECONDS, "a write commits", () -> writes(through.node, bytes, before));
  }

  /**
   * All nodes lose power right after an acknowledgement, and the leader loses its disk. The others
   * must have everything that the leader published.
   */
  private void blackout() throws IOException {
    for (int i = 0; i < 5; i++) {
      NodeId leader = leader().node;
      long before = sequence.version();
      propose(voter(leader), "m", 9, Change.ANY);
      while (sequence.version() == before) {
        check(world.step(world.nowNanos() + SECONDS), "the write is lost");
      }
      for (int n = 1; n <= VOTERS; n++) {
        kill(voter(node(n)));
        disks.forgetUnforced(directory(node(n)));
      }
      for (int n = 1; n <= VOTERS; n++) {
        if (!node(n).equals(leader)) {
          startAgain(node(n));
        }
      }
      pass(30 * SECONDS, "the others have it", () -> leader().store.snapshot().version() > before);
      write(leader(), 9);
      startAll();
      pass(30 * SECONDS, "all are back", this::isWhole);
    }
  }

  /**
   * A voter that was away, and then one that lost its disk, is killed while it receives the log. It
   * restarts without a leader in reach, and must not show a state from the middle of the log.
   */
  private void replay() throws IOException {
    NodeId away = leader().node.equals(node(3)) ? node(2) : node(3);
    write(voter(away), 9);
    pass(5 * SECONDS, "all follow", this::allEqual);
    long before = sequence.version();
    kill(voter(away));
    for (int i = 0; i < 20; i++) {
      write(leader(), LARGE_BYTES);
    }
    restartHalfWay(away, before);
    kill(voter(away));
    disks.lose(directory(away));
    restartHalfWay(away, 0);
  }

  /**
   * All voters are killed after a snapshot of their last write. One returns alone, and shows it.
   */
  private void replayOfASnapshot() {
    WalkingVoter first = leader();
    while (!first.raft.getLog().isCompactable(last(first))) {
      write(first, LARGE_BYTES);
    }
    pass(60 * SECONDS, "it has compacted its log", () -> first.firstIndex() > 1);
    check(
        first.raft.getSnapshotStore().getCurrentSnapshot().index() == last(first),
        "entries follow the snapshot");
    List.copyOf(voters.values()).forEach(this::kill);
    startAgain(first.node);
    WalkingVoter alone = voter(first.node);
    check(!alone.store.hasReplayed(), "it has replayed before it began");
    pass(SECONDS, "it has replayed", alone.store::hasReplayed);
    check(alone.version() == sequence.version(), "it restarts at version %d", alone.version());
    check(alone.store.ready().toCompletableFuture().isDone(), "it is not ready");
  }

  private void restartHalfWay(NodeId node, long shown) {
    startAgain(node);
    long end = world.nowNanos() + 60 * SECONDS;
    while (voter(node).voter.replica().feed().image().snapshot().version() < shown + 5) {
      check(world.step(end), "it gets no log");
      check(voter(node).version() <= shown, "it shows version %d", voter(node).version());
    }
    wires.cut(node);
    kill(voter(node));
    startAgain(node);
    pass(5 * SECONDS);
    check(voter(node).version() == shown, "it restarts at version %d", voter(node).version());
    wires.heal();
    pass(60 * SECONDS, "it has it", () -> isWhole() && allEqual());
  }

  /**
   * Only the link between the leader and one voter fails. The leader stays, but is replaced in the
   * usual time once it dies.
   */
  private void brokenLink() {
    WalkingVoter first = leader();
    long term = first.voter.term();
    wires.cutLink(first.node, first.node.equals(node(3)) ? node(2) : node(3));
    pass(60 * SECONDS);
    check(first.leads() && first.voter.term() == term, "the leader was deposed");
    write(first, 9);
    kill(first);
    pass(5 * SECONDS, "another leads", () -> voters.values().stream().anyMatch(v -> v.leads()));
  }

  /**
   * Idle voters keep their leader and a current policy, with few messages and no task for Atomix.
   */
  private void idle() {
    WalkingVoter first = leader();
    write(first, 9);
    pass(30 * SECONDS);
    int appends = wires.delivered("append");
    int probes = wires.delivered(VoterProbes.SUBJECT);
    long tasks = world.contextTasks();

    for (int i = 0; i < 400; i++) {
      pass(100 * MILLIS);
      check(
          voters.values().stream().allMatch(v -> v.voter.ageNanos() < 510 * MILLIS),
          "a policy is old");
    }

    appends = wires.delivered("append") - appends;
    probes = wires.delivered(VoterProbes.SUBJECT) - probes;
    check(appends == 2 * 40 * 2, "%d appends in 40 s", appends);
    check(probes == 6 * 5, "%d probes in 40 s", probes);
    check(world.contextTasks() == tasks, "a thread of Atomix had work");
    check(first.leads() && first.voter.term() == 1, "somebody else leads");
  }

  /** A follower notices within two election time-outs that its idle leader is dead or hangs. */
  private void idleLeaderIsLost() {
    for (int i = 0; i < 6; i++) {
      pass(20 * SECONDS + i * 83L * MILLIS);
      WalkingVoter first = leader();
      if (i % 2 == 0) {
        kill(first);
      } else {
        first.process.hangUntil(world.nowNanos() + 10 * SECONDS);
      }
      pass(2 * SECONDS);
      check(
          voters.values().stream()
              .allMatch(
                  v -> v == first || !v.voter.leader().equals(Optional.of(first.voter.self()))),
          "the leader is still followed");
      startAll();
    }
  }

  private void idleLeaderIsCutOff() {
    WalkingVoter first = leader();
    pass(20 * SECONDS);
    wires.cut(first.node);
    pass(5_100 * MILLIS);
    check(!first.leads(), "it leads after three time-outs");
  }

  /**
   * The probes end their rest at the first late heartbeat, so the time-outs adapt within seconds.
   */
  private void idleLinksTurnSlow() {
    WalkingVoter first = leader();
    pass(20 * SECONDS);
    int probes = wires.delivered(VoterProbes.SUBJECT);
    pass(10 * SECONDS, "a probe is sent", () -> wires.delivered(VoterProbes.SUBJECT) > probes);
    wires.latency(300 * MILLIS);
    pass(
        6 * SECONDS,
        "all adapt",
        () -> voters.values().stream().allMatch(v -> v.voter.electionMillis() > 4_000));
    check(first.leads() && first.voter.term() == 1, "somebody else leads");
  }

  /** Each leader in turn is stopped during a write, which still commits. */
  private void handOver() {
    for (int i = 0; i < 6; i++) {
      WalkingVoter first = leader();
      WalkingVoter other = voter(first.node.equals(node(3)) ? node(2) : node(3));
      write(other, 9);
      pass(SECONDS);
      long before = sequence.version();
      propose(other, "m", 9, Change.ANY);
      pass(i * MILLIS);
      CompletableFuture<Void> done = first.handOver();
      pass(100 * MILLIS, "it has handed over", done::isDone);
      kill(first);
      check(voters.values().stream().anyMatch(v -> v.leads()), "nobody leads");
      pass(SECONDS, "the write commits", () -> sequence.version() > before);
      startAll();
      pass(30 * SECONDS, "all are back", () -> isWhole() && allEqual());
    }
  }

  /** A leader does not wait for voters that are stopping too, or are gone. */
  private void allStop() {
    WalkingVoter first = leader();
    List<WalkingVoter> others = voters.values().stream().filter(v -> !v.leads()).toList();
    CompletableFuture<Void> stopping = others.get(0).handOver();
    kill(others.get(1));
    CompletableFuture<Void> done = first.handOver();
    pass(200 * MILLIS, "both may stop", () -> done.isDone() && stopping.isDone());
    kill(first);
    kill(others.get(0));
  }

  /** Every voter shows a write well before the next heartbeat. */
  private void commitNotice() {
    for (int i = 0; i < 9; i++) {
      long before = sequence.version();
      propose(voter(node(1 + i % VOTERS)), "m", 9, Change.ANY);
      pass(30 * MILLIS);
      check(sequence.version() > before && allEqual(), "a voter is behind: %s", voters.values());
    }
  }

  /** A joined node and the leader restart before the promotion. */
  private void promotion() throws IOException {
    NodeId joining = leader().node.equals(node(3)) ? node(2) : node(3);
    kill(voter(joining));
    disks.lose(directory(joining));
    startAgain(joining);
    RaftMember.Type half = RaftMember.Type.PROMOTABLE;
    long end = world.nowNanos() + 30 * SECONDS;
    while (voter(joining).raft.getCluster().getMember().getType() != half) {
      check(world.step(end), "it never joins");
    }
    pass(2 * MILLIS);
    kill(voter(joining));
    for (int n = 1; n <= VOTERS; n++) {
      if (!node(n).equals(joining)) {
        kill(voter(node(n)));
        startAgain(node(n));
      }
    }
    check(leader().voter.term() > 1, "the same leader");
    startAgain(joining);
    pass(60 * SECONDS, "it has its vote", this::isWhole);
  }

  /** The second voter receives its promotion, but its response is lost. */
  private void thirdVoter() {
    VirtualWires.Weather far = new VirtualWires.Weather(0, 0, 1000, 600 * MILLIS);
    wires.weather(far);
    WalkingVoter first = leader();
    start(node(2), new TreeSet<>(voters.keySet()));
    WalkingVoter second = voter(node(2));
    wires.loseAnswer((from, subject) ->
        from.equals(second.node)
            && subject.equals("append")
            && first.voter.voters().size() == 2
            && last(second) == last(first));
    pass(20 * SECONDS, "two vote", () -> second.voter.voters().size() == 2);
    start(node(3), new TreeSet<>(voters.keySet()));
    pass(30 * SECONDS, "all three vote", this::isWhole);
    check(first.voter.term() == 1, "somebody else leads");
  }

  private static long last(WalkingVoter voter) {
    return voter.raft.getLogWriter().getLastIndex();
  }

  /**
   * The second voter does not learn of its promotion for longer than the join time-out. The first
   * voter counts it and cannot lead without it.
   */
  private void secondVoter() {
    NodeId second = node(2);
    WalkingVoter first = leader();
    start(second, new TreeSet<>(voters.keySet()));
    long end = world.nowNanos() + 30 * SECONDS;
    while (first.voter.voters().size() == 1) {
      check(world.step(end), "it never joins");
    }
    wires.cut(second);
    pass(60 * SECONDS);
    check(!first.leads(), "the first leads alone");
    check(!voter(second).voter.voters().contains(second), "the second was told");
    wires.heal();
    pass(30 * SECONDS, "both vote", () -> voter(second).voter.voters().size() == 2);
    write(voter(second), 9);
  }

  /** A leader that is cut off knows how old its policy is, also once it leads no more. */
  private void formerLeader() {
    WalkingVoter first = leader();
    write(first, 9);
    wires.cut(first.node);
    pass(60 * SECONDS);
    write(leader(), 9);
    check(!first.leads(), "it leads alone");
    long ageNanos = first.voter.ageNanos();
    check(
        ageNanos > 55 * SECONDS && ageNanos < 90 * SECONDS,
        "its policy is %d s old",
        ageNanos / SECONDS);
    wires.heal();
    pass(20 * SECONDS, "it has it", () -> first.version() == sequence.version());
    pass(5 * SECONDS, "it knows that", () -> first.voter.ageNanos() < SECONDS);
  }

  /** Another voter takes over when the leader's disk fills. The first rejoins once it has space. */
  private void fullDisk() {
    WalkingVoter first = leader();
    write(first, 9);
    disks.fill(directory(first.node));
    propose(first, "refused", 9, Change.ANY);
    pass(10 * SECONDS, "its voter stops", () -> first.failure() != null && first.waiting == 0);
    write(leader(), 9);
    check(first.version() < sequence.version(), "it wrote on a full disk");

    disks.makeRoom(directory(first.node));
    pass(20 * SECONDS, "it has it", () -> first.version() == sequence.version());
    write(first, 9);
  }

  /** No other voter can take over from a single one. */
  private void startOnAFullDisk() {
    NodeId alone = leader().node;
    write(leader(), 9);
    kill(voter(alone));
    disks.fill(directory(alone));
    startAgain(alone);
    pass(30 * SECONDS);
    check(!voter(alone).leads(), "it leads on a full disk");

    disks.makeRoom(directory(alone));
    write(voter(alone), 9);
    for (int n = 2; n <= VOTERS; n++) {
      int wanted = n;
      start(node(n), new TreeSet<>(voters.keySet()));
      pass(30 * SECONDS, "it votes", () -> leader().voter.voters().size() == wanted);
    }
  }

  private void allDisksFull() {
    write(leader(), 9);
    voters.keySet().forEach(node -> disks.fill(directory(node)));
    WalkingVoter asked = leader();
    propose(asked, "refused", 9, Change.ANY);
    pass(10 * SECONDS, "the author is told", () -> asked.waiting == 0);
    pass(60 * SECONDS);
    voters.keySet().forEach(node -> disks.makeRoom(directory(node)));
    write(asked, 9);
  }

  /** A voter that was away for longer than the log reaches back gets a snapshot. */
  private void compaction() {
    NodeId away = leader().node.equals(node(3)) ? node(2) : node(3);
    kill(voter(away));
    for (int i = 0; i < 120; i++) {
      write(leader(), LARGE_BYTES);
    }
    pass(
        60 * SECONDS,
        "the leader has compacted its log",
        () ->
            leader().firstIndex() > 1
                && leader().raft.getSnapshotStore().getCurrentSnapshot() != null);
    startAgain(away);
    pass(60 * SECONDS, "it has it", () -> voter(away).version() == sequence.version());
    check(wires.installs() > 0, "no snapshot was sent");
    write(voter(away), LARGE_BYTES);
  }

  /**
   * The leader's wall clock jumps while all are there, and again while a voter that was away for
   * long starts, whose clock is wrong the other way.
   */
  private void clock(long offsetMillis) {
    WalkingVoter leader = leader();
    NodeId away = leader.node.equals(node(3)) ? node(2) : node(3);
    write(leader, 9);
    leader.process.wallOffset(offsetMillis);
    pass(5 * SECONDS);
    write(leader, 9);
    leader.process.wallOffset(0);
    pass(5 * SECONDS);
    write(leader, 9);
    check(leader.leads() && leader.voter.term() == 1, "the clock took its lead");
    kill(voter(away));
    pass(10 * SECONDS);
    write(leader, 9);
    leader.process.wallOffset(offsetMillis);
    startAgain(away);
    voter(away).process.wallOffset(-offsetMillis);
    pass(20 * SECONDS, "it is back", () -> voter(away).version() == sequence.version());
    write(voter(away), 9);
  }

  /**
   * Without a majority, a write fails within 3 seconds on a leader and on a follower. All voters
   * catch up once the majority returns.
   */
  private void minority() {
    for (int i = 0; i < 6; i++) {
      NodeId alone = leader().node;
      if (i % 2 == 1) {
        alone = alone.equals(node(3)) ? node(2) : node(3);
      }
      write(voter(alone), 9);
      for (int n = 1; n <= VOTERS; n++) {
        if (!node(n).equals(alone)) {
          takeAway(voter(node(n)), i / 2);
        }
      }
      refused(alone);
      pass(5 * SECONDS);
      refused(alone);
      wires.heal();
      voters.values().forEach(voter -> voter.process.hangUntil(0));
      startAll();
      pass(30 * SECONDS, "all are back", this::isWhole);
      write(leader(), 9);
      pass(30 * SECONDS, "all follow", this::allEqual);
    }
  }

  /**
   * Each voter's link fails as soon as that of another has returned. The calls that waited for the
   * return must not pass for a slow link, which would delay the next election.
   */
  private void outagesInTurn() {
    for (int i = 0; i < 3 * VOTERS; i++) {
      wires.stall(node(1 + i % VOTERS));
      long before = sequence.version();
      NodeId writer = node(1 + (i + 1) % VOTERS);
      pass(10 * SECONDS, "a write commits", () -> writes(writer, 9, before));
      for (WalkingVoter voter : voters.values()) {
        long millis = voter.voter.electionMillis();
        check(millis <= 1_000, "an election time-out is %d ms", millis);
      }
      pass((i < VOTERS ? 5 : 12) * SECONDS);
      wires.heal();
      pass(i % 2 == 0 ? 10 * MILLIS : 300 * MILLIS);
    }
  }

  private void takeAway(WalkingVoter voter, int how) {
    switch (how) {
      case 0 -> wires.cut(voter.node);
      case 1 -> kill(voter);
      default -> voter.process.hangUntil(world.nowNanos() + 60 * SECONDS);
    }
  }

  private void refused(NodeId alone) {
    WalkingVoter voter = voter(alone);
    propose(voter, "refused", 9, Change.ANY);
    pass(3 * SECONDS, "the author is told", () -> voter.waiting == 0);
  }
}
