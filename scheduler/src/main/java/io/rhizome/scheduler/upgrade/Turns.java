// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.upgrade;

import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One node's part in taking turns. Before it switches, it asks the nodes that must stay meanwhile:
 *
 * <ul>
 *   <li>the others of its site, and all other voters if it votes;
 *   <li>for each of its duties, one other node that has it;
 *   <li>the nodes to which it has promised to stay, which thereby show that they are back;
 *   <li>the first voter, if no node runs the release yet. That one lets a single node try it.
 * </ul>
 *
 * <p>It switches only if all promise. A node that asks or switches promises nothing, so of two
 * nodes that need each other, at most one goes. That holds as long as one of the two asks the
 * other. A node that seems to be away is not asked, so two nodes that do not see each other may
 * both go, after a bounded wait. The driver must keep the promises across a restart. Not
 * thread-safe.
 */
public final class Turns {
  private final SortedMap<NodeId, Promise> promises = new TreeMap<>();
  private final SortedMap<NodeId, Long> awaySinceNanos = new TreeMap<>();
  private State state;
  private OptionalLong sharerAbsentSinceNanos = OptionalLong.empty();

  private enum State {
    FREE,
    ASKING,
    SWITCHING
  }

  /**
   * A promise to stay.
   *
   * @param firstTrial the release that the asker may try first; else empty
   */
  public record Promise(String firstTrial, long leaseNanos, long givenNanos) {}

  /**
   * The nodes to ask, or the reason to ask nobody yet.
   *
   * @param obstacle empty if there is none
   * @param arbiter the asked node that must also allow the first trial
   */
  public record Plan(String obstacle, SortedSet<NodeId> asked, @Nullable NodeId arbiter) {
    private static Plan waitFor(UpgradeHost host, String why) {
      return new Plan(host.name() + why, Collections.emptySortedSet(), null);
    }
  }

  /** Begins with the stored promises, as a node that is still switching or not. */
  public Turns(SortedMap<NodeId, Promise> stored, boolean switching) {
    promises.putAll(stored);
    state = switching ? State.SWITCHING : State.FREE;
  }

  /** The promises that have not run out. */
  public SortedMap<NodeId, Promise> promises(long nowNanos) {
    promises.values().removeIf(promise -> nowNanos - promise.givenNanos() >= promise.leaseNanos());
    return Collections.unmodifiableSortedMap(promises);
  }

  /** Answers another node's question. Returns true if this node has promised to stay. */
  public boolean onAsked(NodeId asker, Promise wanted) {
    boolean taken =
        !wanted.firstTrial().isEmpty()
            && promises(wanted.givenNanos()).entrySet().stream()
                .anyMatch(given ->
                    !given.getKey().equals(asker)
                        && given.getValue().firstTrial().equals(wanted.firstTrial()));
    if (state != State.FREE || taken) {
      return false;
    }
    promises.put(asker, wanted);
    return true;
  }

  /**
   * Begins to ask, unless the plan has an obstacle. Call {@link #onAnswers} once all have answered.
   *
   * @param absenceNanos the longest wait for an {@link #absentSharer}
   */
  public Plan ask(
      UpgradeHost self,
      List<UpgradeHost> hosts,
      boolean firstTrial,
      long absenceNanos,
      long nowNanos) {
    if (state != State.FREE) {
      return Plan.waitFor(self, " is still asking for its turn");
    }
    Plan plan = plan(self, hosts, firstTrial);
    Optional<String> absent = absentSharer(self, hosts);
    long sinceNanos = sharerAbsentSinceNanos.orElse(nowNanos);
    sharerAbsentSinceNanos =
        absent.isPresent() ? OptionalLong.of(sinceNanos) : OptionalLong.empty();
    if (plan.obstacle().isEmpty() && absent.isPresent() && nowNanos - sinceNanos < absenceNanos) {
      return new Plan(absent.get(), Collections.emptySortedSet(), null);
    }
    if (plan.obstacle().isEmpty()) {
      plan.asked().addAll(promises(nowNanos).keySet());
      state = State.ASKING;
    }
    return plan;
  }

  /**
   * Stops waiting for the nodes of other sites that have been away for {@code limitNanos}. A site
   * that loses its link would otherwise believe for ever that one of them is switching.
   *
   * @return the hosts to {@link #ask} with
   */
  public List<UpgradeHost> forgetLost(
      UpgradeHost self, List<UpgradeHost> hosts, long limitNanos, long nowNanos) {
    SortedMap<NodeId, Long> before = new TreeMap<>(awaySinceNanos);
    awaySinceNanos.clear();
    List<UpgradeHost> kept = new ArrayList<>();
    for (UpgradeHost host : hosts) {
      boolean tied = host.site().equals(self.site()) || (host.voter() && self.voter());
      if (!host.present() && !tied) {
        long sinceNanos = before.getOrDefault(host.id(), nowNanos);
        awaySinceNanos.put(host.id(), sinceNanos);
        if (nowNanos - sinceNanos >= limitNanos) {
          promises.remove(host.id());
          continue;
        }
      }
      kept.add(host);
    }
    return kept;
  }

  /** Ends the asking. If all have promised, the node must switch, or call {@link #onBack}. */
  public void onAnswers(boolean allPromised) {
    state = allPromised ? State.SWITCHING : State.FREE;
    if (allPromised) {
      promises.clear();
      sharerAbsentSinceNanos = OptionalLong.empty();
    }
  }

  /** Notes that the node serves again, with either release. */
  public void onBack() {
    state = State.FREE;
  }

  /**
   * Describes a node that is away, has yet to switch, and has a duty that no present node shares
   * with this one. It may be away for a switch of which gossip has not told.
   */
  public static Optional<String> absentSharer(UpgradeHost self, List<UpgradeHost> hosts) {
    for (String duty : self.duties()) {
      List<UpgradeHost> sharing =
          hosts.stream()
              .filter(host -> !host.id().equals(self.id()) && host.duties().contains(duty))
              .toList();
      Optional<UpgradeHost> pending =
          sharing.stream().filter(host -> host.stage().isPending()).findFirst();
      if (pending.isPresent() && sharing.stream().noneMatch(UpgradeHost::present)) {
        return Optional.of(pending.get().name() + " is away, and no other node " + duty);
      }
    }
    return Optional.empty();
  }

  /** Chooses the nodes that a node must ask, apart from those that it has promised to. */
  public static Plan plan(UpgradeHost self, List<UpgradeHost> hosts, boolean firstTrial) {
    List<UpgradeHost> others = hosts.stream().filter(host -> !host.id().equals(self.id())).toList();
    SortedSet<NodeId> asked = new TreeSet<>();
    for (UpgradeHost other : others) {
      boolean bothVote = self.voter() && other.voter();
      boolean tied = bothVote || other.site().equals(self.site());
      if (other.isSwitching() && tied) {
        return Plan.waitFor(other, " is switching");
      }
      if (bothVote && !other.present()) {
        return Plan.waitFor(other, " votes too, and is away");
      }
      if (tied && other.present()) {
        asked.add(other.id());
      }
    }
    for (String duty : self.duties()) {
      List<UpgradeHost> sharing =
          others.stream().filter(host -> host.duties().contains(duty)).toList();
      Optional<UpgradeHost> staying =
          sharing.stream()
              .filter(host -> host.present() && !host.isSwitching())
              .min(
                  Comparator.comparing((UpgradeHost host) -> !asked.contains(host.id()))
                      .thenComparing(host -> host.stage().isPending())
                      .thenComparingLong(host -> host.id().prefix() ^ self.id().prefix()));
      Optional<UpgradeHost> switching =
          sharing.stream().filter(UpgradeHost::isSwitching).findFirst();
      if (staying.isEmpty() && switching.isPresent()) {
        return Plan.waitFor(switching.get(), " is switching, and no other node " + duty);
      }
      staying.ifPresent(host -> asked.add(host.id()));
    }
    if (!firstTrial) {
      return new Plan("", asked, null);
    }
    Optional<UpgradeHost> trying = others.stream().filter(UpgradeHost::isSwitching).findFirst();
    if (trying.isPresent()) {
      return Plan.waitFor(trying.get(), " tries the release first");
    }
    Optional<NodeId> arbiter =
        hosts.stream()
            .filter(UpgradeHost::voter)
            .map(UpgradeHost::id)
            .min(Comparator.naturalOrder())
            .filter(id -> !id.equals(self.id()));
    arbiter.ifPresent(id -> asked.add(id));
    return new Plan("", asked, arbiter.orElse(null));
  }
}
