// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.placement.LoadHistory.Attempt;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Bounds the nodes that the loads of one version can kill. An owner has a guard for each shard.
 *
 * <p>A load is unfinished from its intent until the same process reports its end. A version may
 * have {@link #MAX_CRASHES} unfinished loads, or as many as it has warm copies if none has crashed.
 * A successful load clears the crashes of its version. The death of a node that was loading nothing
 * has no effect.
 *
 * <p>Not thread-safe.
 */
public final class CrashGuard {
  /** The crashes in a row after which a version gets no further copy. */
  public static final int MAX_CRASHES = 3;

  /** The most crashed loads that are kept. The oldest are forgotten. */
  static final int MAX_CRASHED = 192;

  /** The most running loads that nodes are told of. */
  static final int MAX_SHARED_RUNNING = 32;

  /** The rounds after which a living node that does not report is assumed to have another owner. */
  private static final int SILENT_ROUNDS = 15;

  /** The unfinished loads, oldest first, each with the round in which it was last heard of. */
  private final Map<Load, Long> unfinished = new LinkedHashMap<>();

  private final Set<Load> crashed = new LinkedHashSet<>();
  private long round;

  private record Load(VersionKey key, NodeId node, int bootEpoch) {}

  /**
   * Takes a node's report and the intents that it is about to get.
   *
   * @param previous null if the node is new to this owner
   */
  public void onReport(
      NodeId from, @Nullable NodeReport previous, NodeReport report, List<Move> intents) {
    int epoch = report.history().bootEpoch();
    if (previous == null) {
      for (Attempt heard : report.history().attempts()) {
        unfinished.putIfAbsent(new Load(heard.key(), heard.node(), heard.bootEpoch()), round);
      }
    } else {
      crashed.stream()
          .filter(load -> hasLoaded(previous, report, load.key()))
          .forEach(unfinished::remove);
    }
    for (Load load :
        unfinished.keySet().stream()
            .filter(each -> each.node().equals(from) && each.bootEpoch() == epoch)
            .toList()) {
      if (stateOf(report, load.key()) == Replica.State.LOADING) {
        unfinished.put(load, round);
      } else {
        unfinished.remove(load);
      }
    }
    crashed.retainAll(unfinished.keySet());
    for (Move intent : intents) {
      if (intent.action() == Move.Action.LOAD) {
        unfinished.put(new Load(intent.key(), from, epoch), round);
      }
    }
  }

  private static boolean hasLoaded(NodeReport previous, NodeReport report, VersionKey key) {
    return stateOf(report, key) == Replica.State.READY && !stateOf(previous, key).isServed();
  }

  private static Replica.State stateOf(NodeReport report, VersionKey key) {
    return report.replica(key).map(Replica::state).orElse(Replica.State.FAILED);
  }

  /** Finds the loads whose process is gone. */
  public void onRound(MembershipView membership) {
    round++;
    crashed.clear();
    new LinkedHashMap<>(unfinished)
        .forEach((load, heardRound) -> {
          Member.Status status =
              membership
                  .member(load.node())
                  .filter(member -> LoadHistory.bootEpochOf(member) <= load.bootEpoch())
                  .map(Member::status)
                  .orElse(Member.Status.DEAD);
          if (status == Member.Status.DEAD || status == Member.Status.SUSPECT) {
            crashed.add(load);
          } else if (status == Member.Status.LEFT || round - heardRound > SILENT_ROUNDS) {
            unfinished.remove(load);
          }
        });
    crashed.stream().limit(Math.max(0, crashed.size() - MAX_CRASHED)).forEach(unfinished::remove);
    crashed.retainAll(unfinished.keySet());
  }

  /**
   * The moves of a plan without the loads that would put too many nodes at risk. Unless the version
   * has crashed a node, their files are fetched meanwhile, so that all nodes share one download.
   */
  public List<Move> admit(List<Move> moves, List<PlacementNode> nodes) {
    Map<VersionKey, Integer> warm = new LinkedHashMap<>();
    nodes.stream()
        .flatMap(node -> node.report().replicas().stream())
        .filter(replica -> replica.state() == Replica.State.READY)
        .forEach(replica -> warm.merge(replica.key(), 1, Integer::sum));
    crashed.forEach(load -> warm.remove(load.key()));
    Map<VersionKey, Integer> atRisk = new LinkedHashMap<>();
    unfinished.keySet().forEach(load -> atRisk.merge(load.key(), 1, Integer::sum));
    Map<NodeId, NodeReport> reports = new LinkedHashMap<>();
    nodes.forEach(node -> reports.put(node.id(), node.report()));
    List<Move> admitted = new ArrayList<>();
    for (Move move : moves) {
      int limit = Math.max(MAX_CRASHES, warm.getOrDefault(move.key(), 0));
      if (move.action() != Move.Action.LOAD || atRisk.merge(move.key(), 1, Integer::sum) <= limit) {
        admitted.add(move);
      } else if (lacksFiles(move, reports)
          && crashed.stream().noneMatch(load -> load.key().equals(move.key()))) {
        admitted.add(move.fetchOnly());
      }
    }
    return admitted;
  }

  private static boolean lacksFiles(Move move, Map<NodeId, NodeReport> reports) {
    NodeReport report = reports.get(move.node());
    return report != null
        && move.profile().fileBytes() > 0
        && !stateOf(report, move.key()).hasFiles();
  }

  /** The loads that nodes are to remember. */
  public List<Attempt> attempts() {
    Stream<Load> running =
        unfinished.keySet().stream()
            .filter(load -> !crashed.contains(load))
            .limit(MAX_SHARED_RUNNING);
    return Stream.concat(crashed.stream(), running)
        .map(load -> new Attempt(load.key(), load.node(), load.bootEpoch(), crashed.contains(load)))
        .toList();
  }
}
