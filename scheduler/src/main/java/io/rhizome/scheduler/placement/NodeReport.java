// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The state that a node reports to an owner.
 *
 * @param draining true if its copies are to move to other nodes
 * @param copies the number of copies that it serves or is loading, over all shards
 * @param busyCores the cores that requests keep busy, over all shards
 * @param demand the requests a second that enter the mesh at this node
 * @param jobs the versions whose jobs must run at its site; their items are not in {@code demand}
 */
public record NodeReport(
    NodeResources resources,
    boolean draining,
    int copies,
    double busyCores,
    List<Replica> replicas,
    Map<VersionKey, Double> demand,
    LoadHistory history,
    List<VersionKey> jobs) {

  /** The report of a node whose site has no such jobs. */
  public NodeReport(
      NodeResources resources,
      boolean draining,
      int copies,
      double busyCores,
      List<Replica> replicas,
      Map<VersionKey, Double> demand,
      LoadHistory history) {
    this(resources, draining, copies, busyCores, replicas, demand, history, List.of());
  }

  public NodeReport {
    jobs = List.copyOf(jobs);
    replicas = List.copyOf(replicas);
    demand = Collections.unmodifiableMap(new LinkedHashMap<>(demand));
  }

  /** The report of a node that has exactly these replicas. */
  public static NodeReport of(
      NodeResources resources,
      boolean draining,
      List<Replica> replicas,
      Map<VersionKey, Double> demand) {
    int copies = (int) replicas.stream().filter(replica -> replica.state().isServed()).count();
    double busy = replicas.stream().mapToDouble(Replica::busyCores).sum();
    return new NodeReport(resources, draining, copies, busy, replicas, demand, LoadHistory.NONE);
  }

  /** Returns this report with the replicas and demand of some models only. */
  public NodeReport only(Predicate<String> models) {
    Map<VersionKey, Double> asked = new LinkedHashMap<>();
    demand.forEach((key, rate) -> {
      if (models.test(key.model())) {
        asked.put(key, rate);
      }
    });
    List<Replica> held =
        replicas.stream().filter(replica -> models.test(replica.key().model())).toList();
    return new NodeReport(
        resources,
        draining,
        copies,
        busyCores,
        held,
        asked,
        history.only(models),
        jobs.stream().filter(key -> models.test(key.model())).toList());
  }

  /** Returns this report as it reads once the node has begun all these moves. */
  public NodeReport during(List<Move> moves) {
    NodeReport expected = this;
    for (Move move : moves) {
      expected = expected.during(move);
    }
    return expected;
  }

  /** Returns this report as it reads once the node has begun a move. */
  public NodeReport during(Move move) {
    if (move.action() == Move.Action.UNLOAD) {
      return with(Replica.idle(move.key(), Replica.State.STORED, false, move.profile()));
    }
    Optional<Replica.State> before = replica(move.key()).map(Replica::state);
    NodeResources left = resources.after(move, before.filter(Replica.State::hasFiles).isPresent());
    int added = before.filter(Replica.State::isServed).isPresent() ? 0 : 1;
    return new NodeReport(
            left, draining, copies + added, busyCores, replicas, demand, history, jobs)
        .with(Replica.idle(move.key(), Replica.State.LOADING, false, move.profile()));
  }

  /** Returns this report with one replica added or replaced. */
  public NodeReport with(Replica replica) {
    List<Replica> all = new ArrayList<>(replicas);
    all.removeIf(other -> other.key().equals(replica.key()));
    all.add(replica);
    return new NodeReport(resources, draining, copies, busyCores, all, demand, history, jobs);
  }

  /** Returns this report with another history. */
  public NodeReport withHistory(LoadHistory heard) {
    return new NodeReport(resources, draining, copies, busyCores, replicas, demand, heard, jobs);
  }

  /** Returns this report with the versions that jobs need at the node's site. */
  public NodeReport withJobs(List<VersionKey> needed) {
    return new NodeReport(
        resources, draining, copies, busyCores, replicas, demand, history, needed);
  }

  public Optional<Replica> replica(VersionKey key) {
    return replicas.stream().filter(replica -> replica.key().equals(key)).findFirst();
  }
}
