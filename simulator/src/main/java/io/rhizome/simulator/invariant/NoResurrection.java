// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.invariant;

import io.rhizome.gossip.Member.Status;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.SwimEvent;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Checks that stopped members do not reappear. A node that saw a member leave must not consider it
 * usable again unless it restarted. No node may add a member that stopped more than two minutes
 * ago, which is longer than stale state may legitimately survive.
 */
final class NoResurrection implements Invariant {
  private static final long GRACE_NANOS = 120_000_000_000L;

  /** The times at which leaves were observed, by observer and then member. */
  private final SortedMap<NodeId, Departures> departures = new TreeMap<>();

  private static final class Departures {
    final SimNode instance;
    final SortedMap<NodeId, Long> atNanos = new TreeMap<>();

    Departures(SimNode instance) {
      this.instance = instance;
    }
  }

  @Override
  public Optional<String> onEvent(Simulation mesh, SimNode observer, SwimEvent event) {
    if (event instanceof SwimEvent.Departed departed) {
      departuresSeenBy(observer).atNanos.put(departed.id(), mesh.nowNanos());
    } else if (event instanceof SwimEvent.Joined joined) {
      return onJoined(mesh, observer, joined.id());
    }
    return Optional.empty();
  }

  private Optional<String> onJoined(Simulation mesh, SimNode observer, NodeId id) {
    SimNode subject = mesh.node(id).orElse(null);
    if (subject == null) {
      return Optional.of(observer.host() + " added a member that never existed: " + id);
    }
    if (!subject.isRunning() && mesh.nowNanos() - subject.stoppedNanos() > GRACE_NANOS) {
      return Optional.of(
          "%s added %s, which stopped %.1f s before"
              .formatted(
                  observer.host(),
                  subject.host(),
                  (mesh.nowNanos() - subject.stoppedNanos()) / 1e9));
    }
    @Nullable Long departure = departuresSeenBy(observer).atNanos.remove(id);
    if (departure != null && subject.startedNanos() < departure) {
      return returned(observer, subject);
    }
    return Optional.empty();
  }

  @Override
  public Optional<String> check(Simulation mesh) {
    for (SimNode observer : mesh.running()) {
      Departures known = departuresSeenBy(observer);
      for (var departure : known.atNanos.entrySet()) {
        SimNode subject = mesh.node(departure.getKey()).orElseThrow();
        Status status = observer.statusOf(subject);
        if (status != null && status.usable() && subject.startedNanos() < departure.getValue()) {
          return returned(observer, subject);
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> returned(SimNode observer, SimNode subject) {
    return Optional.of(observer.host() + " considers " + subject.host() + " usable after it left");
  }

  private Departures departuresSeenBy(SimNode observer) {
    Departures known = departures.get(observer.id());
    if (known == null || known.instance != observer) {
      known = new Departures(observer);
      departures.put(observer.id(), known);
    }
    return known;
  }
}
