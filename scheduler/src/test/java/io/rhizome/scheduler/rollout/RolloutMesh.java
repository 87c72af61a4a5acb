// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.rollout.RolloutCopies.Operation;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.scheduler.rollout.RolloutView.Host;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sites a, b and c roll out version 2 in virtual time. Messages are lost, delayed and reordered.
 * Every round checks that no request lacks a copy and that no node's progress goes back.
 */
final class RolloutMesh {
  static final CanaryAnalysis ANALYSIS =
      new CanaryAnalysis(20 * Rollout.ROUND_NANOS, 100, 0.01, 1.5);
  static final RolloutPlan PLAN =
      new RolloutPlan(
          1, 2, List.of(List.of("a"), List.of("b")), 25, 90 * Rollout.ROUND_NANOS, ANALYSIS);

  final List<Machine> machines = new ArrayList<>();
  final Random random;
  private final VirtualTime time = new VirtualTime();
  private final EventQueue events = new EventQueue(time);
  private RolloutPlan plan = PLAN;
  private Set<NodeId> remote = Set.of();

  /**
   * The pairs of sites between which a call was made, each as the caller's letter and the peer's.
   */
  final Set<String> calls = new TreeSet<>();

  RolloutMesh(long seed, int nodesPerSite) {
    random = new Random(seed);
    for (int i = 0; i < 3 * nodesPerSite; i++) {
      machines.add(new Machine(List.of("a", "b", "c").get(i / nodesPerSite)));
    }
    machines.get(machines.size() - 1).add(2);
  }

  List<Machine> at(String sites) {
    return machines.stream().filter(machine -> sites.contains(machine.site)).toList();
  }

  /** Makes the sites a and b remote, and lets shares select these waves. */
  void useFleet(List<List<String>> waves) {
    remote = at("ab").stream().map(machine -> machine.id).collect(Collectors.toSet());
    plan =
        new RolloutPlan(
            1,
            2,
            waves,
            PLAN.percent(),
            PLAN.skipAfterNanos(),
            ANALYSIS,
            Integer.MAX_VALUE,
            Set.of(0, 1));
    machines.forEach(Machine::restart);
  }

  /** Changes the plan as an approval does: every node goes on from its progress. */
  void approve(int waves) {
    plan =
        new RolloutPlan(1, 2, PLAN.waves(), PLAN.percent(), PLAN.skipAfterNanos(), ANALYSIS, waves);
    machines.forEach(Machine::restart);
  }

  void run(int rounds) {
    for (int i = 0; i < rounds; i++) {
      events.runUntil(nowNanos() + Rollout.ROUND_NANOS);
      List<Host> hosts = machines.stream().map(Machine::host).toList();
      machines.stream()
          .filter(machine -> machine.alive)
          .forEach(machine -> machine.runRound(hosts));
    }
  }

  /** Runs until the nodes of some sites have a verdict and serve only that version. */
  void settle(String sites, Phase phase, long version) {
    Predicate<Machine> settled =
        machine -> machine.disk.phase() == phase && machine.served.equals(Set.of(version));
    for (int i = 0; i < 600 && !at(sites).stream().allMatch(settled); i++) {
      run(1);
    }
    assertThat(at(sites)).allMatch(settled);
  }

  static VersionSample sample(Random random, int requests, double errorRate, double millis) {
    SortedMap<Integer, Long> latencies = new TreeMap<>();
    long failed = 0;
    for (int i = 0; i < requests; i++) {
      if (random.nextDouble() < errorRate) {
        failed++;
      } else {
        latencies.merge(
            VersionSample.bucket((long) (millis * 1e6 * Math.exp(0.5 * random.nextGaussian()))),
            1L,
            Long::sum);
      }
    }
    return new VersionSample(failed, latencies);
  }

  private void later(Runnable event) {
    events.at(nowNanos() + (1 + random.nextInt(3)) * Rollout.ROUND_NANOS, event);
  }

  private long nowNanos() {
    return time.nowNanos();
  }

  final class Machine {
    final NodeId id = NodeId.ofPublicKey(new byte[] {(byte) machines.size()});
    final String site;
    final Set<Long> served = new TreeSet<>(Set.of(1L));
    final Set<Long> stored = new TreeSet<>(served);
    RolloutProgress disk = RolloutProgress.START;
    Rollout rollout = new Rollout(plan, disk, nowNanos(), random);
    boolean alive = true;
    boolean lastRelease;
    boolean full;
    boolean canaryOnCpu;
    boolean errorsAreTimeouts;
    int partition;
    int requestsPerRound = 10;
    double baselineErrorRate;
    double canaryErrorRate;
    double canaryMillis = 20;

    /** The share of requests that run on both versions, and the share of those that differ. */
    double comparedShare;

    double disagreement;
    int canaryRequests;
    int operations;

    Machine(String site) {
      this.site = site;
    }

    void restart() {
      alive = true;
      rollout = new Rollout(plan, disk, nowNanos(), random);
    }

    void add(long version) {
      served.add(version);
      stored.add(version);
    }

    private Host host() {
      return new Host(
          id,
          site,
          site,
          Set.copyOf(served),
          Set.copyOf(stored),
          canaryOnCpu ? Set.of(2L) : Set.of(),
          Set.of());
    }

    private boolean reaches(Machine other) {
      return other.alive && other.partition == partition;
    }

    private void runRound(List<Host> hosts) {
      if (lastRelease) {
        return;
      }
      List<Host> living =
          IntStream.range(0, hosts.size())
              .filter(i -> reaches(machines.get(i)))
              .mapToObj(hosts::get)
              .toList();
      Set<Long> available = new TreeSet<>();
      living.forEach(host -> available.addAll(host.served()));
      List<Long> picked =
          Stream.generate(() -> rollout.split().pick(available, random))
              .limit(requestsPerRound)
              .toList();
      assertThat(available.containsAll(picked)).as("every request has a copy").isTrue();
      int canaries = Collections.frequency(picked, 2L);
      canaryRequests += canaries;
      Rollout.Effects effects =
          rollout.onRound(
              nowNanos(),
              new RolloutView(
                  hosts.get(machines.indexOf(this)),
                  living,
                  hosts.size(),
                  Set.of(),
                  remote::contains,
                  false),
              sample(random, picked.size() - canaries, baselineErrorRate, 20),
              sampleCanary(canaries),
              compare());
      save();
      machines.stream()
          .filter(peer -> effects.peers().contains(peer.id))
          .forEach(peer -> {
            calls.add(site + peer.site);
            send(peer, () -> peer.send(this, () -> {}));
          });
      Operation operation = effects.operation();
      if (operation != null) {
        Rollout caller = rollout;
        later(() ->
            caller.onOperationEnded(nowNanos(), alive && caller == rollout && execute(operation)));
      }
    }

    private VersionSample sampleCanary(int requests) {
      VersionSample all = sample(random, requests, canaryErrorRate, canaryMillis);
      return errorsAreTimeouts
          ? all
          : new VersionSample(all.failed(), all.failed(), all.latencies());
    }

    private Agreement compare() {
      Agreement agreement = Agreement.EMPTY;
      for (int i = 0; comparedShare > 0 && i < requestsPerRound; i++) {
        int compared = random.nextDouble() < comparedShare ? 1 : 0;
        agreement =
            agreement.plus(
                new Agreement(1, compared, random.nextDouble() < disagreement ? compared : 0));
      }
      return agreement;
    }

    private boolean execute(Operation operation) {
      if (operation.kind() == Operation.Kind.FETCH) {
        return !full && stored.add(operation.version());
      }
      operations++;
      if (operation.kind() == Operation.Kind.UNLOAD) {
        return served.remove(operation.version());
      }
      if (!full) {
        add(operation.version());
      }
      return !full;
    }

    private void send(Machine peer, Runnable onDelivered) {
      Rollout.Summary summary = rollout.summary();
      later(() -> {
        if (reaches(peer) && !peer.lastRelease && random.nextInt(10) > 0) {
          peer.rollout.onSummary(summary);
          peer.save();
          onDelivered.run();
        }
      });
    }

    private void save() {
      assertThat(disk.merge(rollout.progress())).isEqualTo(rollout.progress());
      disk = rollout.progress();
    }

    @Override
    public String toString() {
      return site + served + " " + disk + " " + rollout.waitingFor();
    }
  }
}
