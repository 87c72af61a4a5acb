// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.Reachability;
import io.rhizome.simulator.SimNetwork;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.Topology;
import io.rhizome.simulator.invariant.InvariantViolation;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;

/** Executes the steps of a scenario. */
final class Timeline {
  private static final int QUEUE_BYTES = 64 * 1024;
  private static final long REORDER_NANOS = 50_000_000;

  private final Simulation mesh;
  private final SimNetwork network;
  private final Scenario scenario;
  private final HostAssignment assignment;
  private final InvariantViolation.Origin origin;

  Timeline(
      Simulation mesh,
      Scenario scenario,
      HostAssignment assignment,
      InvariantViolation.Origin origin) {
    this.mesh = mesh;
    this.network = mesh.network();
    this.scenario = scenario;
    this.assignment = assignment;
    this.origin = origin;
  }

  /** Configures the network before any node starts. */
  void prepare() {
    Scenario.Network links = scenario.network();
    if (links.topology() == Scenario.Network.Place.LAN) {
      network.topology(Topology.lan(mesh.seed()));
    }
    if (links.jitter() != null) {
      network.jitter(links.jitter().value());
    }
    if (links.loss() != null) {
      network.loss(links.loss().value());
    }
    if (links.duplication() != null) {
      network.duplication(links.duplication().value());
    }
    if (links.reordering() != null) {
      network.reordering(links.reordering().value(), REORDER_NANOS);
    }
    if (links.dialOutOnly() != null) {
      assignment.names(links.dialOutOnly()).forEach(host -> network.dialOutOnly(host, true));
    }
    if (links.udpBlocked() != null) {
      assignment.names(links.udpBlocked()).forEach(host -> network.blockUdp(host, true));
    }
    Scenario.Network.SlowLinks slow = links.slowLinks();
    if (slow != null) {
      long queue = Objects.requireNonNullElse(slow.queueBytes(), (long) QUEUE_BYTES);
      assignment
          .names(slow.hosts())
          .forEach(host -> network.bandwidth(host, slow.kilobits() * 1_000, queue));
    }
  }

  /** Schedules all steps relative to the current time. */
  void begin() {
    for (ScenarioStep step : scenario.timeline()) {
      mesh.after(step.at(), () -> executeAndRepeat(step));
    }
  }

  private void executeAndRepeat(ScenarioStep step) {
    executeStep(step);
    Duration every = step.every();
    if (every != null) {
      Duration now = Duration.ofNanos(mesh.nowNanos());
      Duration until = Objects.requireNonNullElse(step.until(), scenario.duration());
      if (now.plus(every).compareTo(until) <= 0) {
        mesh.after(every, () -> executeAndRepeat(step));
      }
    }
  }

  private void executeStep(ScenarioStep step) {
    if (step.crash() != null) {
      assignment.running(step.crash()).forEach(mesh::crash);
    } else if (step.restart() != null) {
      restart(step.restart());
    } else if (step.replace() != null) {
      assignment.names(step.replace()).forEach(assignment::replace);
    } else if (step.leave() != null) {
      assignment.running(step.leave()).forEach(mesh::leave);
    } else if (step.join() != null) {
      for (int i = 0; i < step.join(); i++) {
        assignment.startAnother();
      }
    } else if (step.publish() != null) {
      assignment.running(step.publish()).forEach(assignment::publish);
    } else if (step.expect() != null) {
      checkExpectation(step.expect());
    } else if (step.clock() != null) {
      ScenarioStep.Clock clock = step.clock();
      Duration ahead = Objects.requireNonNullElse(clock.ahead(), Duration.ZERO);
      assignment.names(clock.hosts()).forEach(host -> mesh.clock(host, ahead, clock.driftPpm()));
    } else {
      injectFault(step);
    }
  }

  private void injectFault(ScenarioStep step) {
    if (step.partition() != null) {
      partition(step.partition());
    } else if (step.cut() != null) {
      ScenarioStep.OneWayCut cut = step.cut();
      List<String> to = assignment.names(cut.to());
      assignment
          .names(cut.from())
          .forEach(one -> to.forEach(other -> network.cutOneWay(one, other)));
    } else if (step.heal() != null) {
      network.heal();
    } else if (step.loss() != null) {
      loss(step.loss());
    } else if (step.starve() != null) {
      Duration lasts = step.starve().lasts();
      assignment.running(step.starve().hosts()).forEach(node -> mesh.starve(node, lasts));
    } else if (step.deaf() != null) {
      injectTemporarily(step.deaf(), network::deaf);
    } else if (step.mute() != null) {
      injectTemporarily(step.mute(), network::mute);
    } else if (step.slow() != null) {
      long by = step.slow().by().toNanos();
      assignment.names(step.slow().hosts()).forEach(host -> network.slow(host, by));
    } else if (step.service() != null) {
      long by = step.service().by().toNanos();
      assignment.running(step.service().hosts()).forEach(node -> node.serviceTime(by));
    }
  }

  private void restart(ScenarioStep.Restart restart) {
    List<String> names = assignment.names(restart.hosts());
    for (String name : names) {
      mesh.node(name).ifPresent(mesh::crash);
      if (restart.disk() == ScenarioStep.Disk.LOST) {
        mesh.disk(name).wipe();
      } else if (restart.disk() == ScenarioStep.Disk.OLD) {
        mesh.disk(name).restore();
      }
    }
    names.forEach(assignment::start);
  }

  private void partition(List<HostSelector> sides) {
    for (int i = 0; i < sides.size(); i++) {
      for (int j = i + 1; j < sides.size(); j++) {
        network.partition(assignment.names(sides.get(i)), assignment.names(sides.get(j)));
      }
    }
  }

  private void loss(ScenarioStep.Loss loss) {
    double share = loss.share().value();
    if (loss.hosts() == null) {
      network.loss(share);
      return;
    }
    for (String host : assignment.names(loss.hosts())) {
      network.lossIn(host, share);
      network.lossOut(host, share);
    }
  }

  private void injectTemporarily(
      ScenarioStep.TemporaryFault step, BiConsumer<String, Boolean> fault) {
    List<String> hosts = assignment.names(step.hosts());
    hosts.forEach(host -> fault.accept(host, true));
    mesh.after(step.lasts(), () -> hosts.forEach(host -> fault.accept(host, false)));
  }

  private void checkExpectation(ScenarioStep.ViewExpectation expectation) {
    HostSelector all = new HostSelector(List.of(), 0, true);
    for (SimNode observer : assignment.running(Objects.requireNonNullElse(expectation.by(), all))) {
      for (String name : assignment.names(expectation.of())) {
        SimNode subject = mesh.node(name).orElseThrow();
        if (subject != observer) {
          checkExpectation(expectation, observer, subject);
        }
      }
    }
  }

  private void checkExpectation(
      ScenarioStep.ViewExpectation expectation, SimNode observer, SimNode subject) {
    Status status = observer.statusOf(subject);
    if (expectation.as() != null && (status == null || !expectation.as().contains(status))) {
      fail(observer, subject, status == null ? "unknown" : status.toString(), expectation.as());
    }
    ScenarioStep.Reach reach = reach(observer.reachability(subject));
    if (expectation.reachable() != null && expectation.reachable() != reach) {
      fail(observer, subject, "reachable " + reach, expectation.reachable());
    }
  }

  private void fail(SimNode observer, SimNode subject, String seen, Object expected) {
    throw new InvariantViolation(
        "%s sees %s %s, expected %s".formatted(observer.host(), subject.host(), seen, expected),
        mesh.nowNanos(),
        origin);
  }

  private static ScenarioStep.Reach reach(Reachability reachability) {
    if (reachability instanceof Reachability.Direct) {
      return ScenarioStep.Reach.DIRECT;
    }
    return reachability instanceof Reachability.Via
        ? ScenarioStep.Reach.VIA
        : ScenarioStep.Reach.NONE;
  }
}
