// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.ignite.SitePlan.ClusterStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.apache.ignite.Ignite;
import org.apache.ignite.Ignition;
import org.apache.ignite.cluster.BaselineNode;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.cluster.ClusterState;
import org.apache.ignite.events.EventType;
import org.jspecify.annotations.Nullable;

/** A running Ignite node. Not thread-safe, except for {@link #failure}. */
final class Cluster implements AutoCloseable {
  private final Ignite ignite;
  private final Faults faults;

  /** Faults reported by Ignite's threads. */
  private static final class Faults {
    private volatile @Nullable String failure;
    private volatile boolean segmented;
  }

  private Cluster(Ignite ignite, Faults faults) {
    this.ignite = ignite;
    this.faults = faults;
  }

  /**
   * Starts Ignite, which takes seconds.
   *
   * @throws org.apache.ignite.IgniteException on failure
   */
  static Cluster start(SiteNode node, Path directory, boolean alone) {
    SiteSettings.quiet();
    Faults faults = new Faults();
    Ignite started =
        Ignition.start(
            SiteSettings.of(node, directory, alone, failure -> faults.failure = failure));
    started
        .events()
        .localListen(
            event -> {
              faults.segmented = true;
              return false;
            },
            EventType.EVT_NODE_SEGMENTED);
    return new Cluster(started, faults);
  }

  /** Returns the fatal failure, or null if there is none. */
  @Nullable String failure() {
    return faults.failure;
  }

  ClusterStatus status() {
    var cluster = ignite.cluster();
    ClusterNode oldest = cluster.forOldest().node();
    return new ClusterStatus(
        cluster.state() == ClusterState.ACTIVE,
        faults.segmented,
        oldest == null ? "" : oldest.consistentId().toString(),
        names(cluster.nodes()),
        names(baseline()));
  }

  private Collection<? extends BaselineNode> baseline() {
    Collection<BaselineNode> baseline = ignite.cluster().currentBaselineTopology();
    return baseline == null ? List.of() : baseline;
  }

  private static SortedSet<String> names(Collection<? extends BaselineNode> nodes) {
    SortedSet<String> names = new TreeSet<>();
    nodes.forEach(node -> names.add(node.consistentId().toString()));
    return names;
  }

  /** Returns whether the stored baseline has a node's environment, as earlier releases left it. */
  boolean storesAnEnvironment() {
    // Those releases included all system properties together with the environment.
    return baseline().stream().anyMatch(node -> node.attribute("java.home") != null);
  }

  void activate() {
    ignite.cluster().state(ClusterState.ACTIVE);
  }

  /** Sets the baseline topology. Each node must be live or in the previous baseline. */
  void setBaseline(SortedSet<String> names) {
    List<BaselineNode> nodes = new ArrayList<>();
    SortedSet<String> found = new TreeSet<>();
    for (BaselineNode node : ignite.cluster().nodes()) {
      if (names.contains(node.consistentId().toString())) {
        nodes.add(node);
        found.add(node.consistentId().toString());
      }
    }
    for (BaselineNode node : baseline()) {
      String name = node.consistentId().toString();
      if (names.contains(name) && !found.contains(name)) {
        nodes.add(node);
      }
    }
    ignite.cluster().setBaselineTopology(nodes);
    acceptLosses();
  }

  /** Resets lost partitions. Their contents are rebuilt from the journal. */
  void acceptLosses() {
    ignite.resetLostPartitions(ignite.cacheNames());
  }

  JobStore store(Supplier<Site> site) {
    return new IgniteJobStore(ignite, site);
  }

  @Override
  public void close() {
    Ignition.stop(ignite.name(), true);
  }
}
