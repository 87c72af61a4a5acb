// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import com.google.common.util.concurrent.Uninterruptibles;
import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import io.rhizome.node.jobs.cluster.Cluster;
import io.rhizome.node.jobs.cluster.ClusterStatus;
import io.rhizome.node.jobs.cluster.SiteNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.apache.ignite.Ignite;
import org.apache.ignite.IgniteCheckedException;
import org.apache.ignite.Ignition;
import org.apache.ignite.cluster.BaselineNode;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.cluster.ClusterState;
import org.apache.ignite.events.EventType;
import org.apache.ignite.internal.GridKernalContext;
import org.apache.ignite.internal.IgniteEx;
import org.apache.ignite.internal.processors.cache.ExchangeActions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A running Ignite node. Not thread-safe, except for {@link #failure}. */
public final class IgniteMember implements Cluster {
  private static final Logger log = LoggerFactory.getLogger(IgniteMember.class);

  /**
   * A deactivation may never end in a cluster that has fallen apart. The limit leaves a slow disk
   * time for its last checkpoint. A node that shuts down may halt sooner.
   */
  private static final Duration DEACTIVATION_LIMIT = Duration.ofSeconds(20);

  private final Ignite ignite;
  private final Faults faults = new Faults();

  /** Faults reported by Ignite's threads. */
  private static final class Faults {
    private volatile @Nullable String failure;
    private volatile boolean segmented;
  }

  /** Starts Ignite; see {@link Cluster.Starter}. */
  public IgniteMember(SiteNode node, Path directory, boolean alone) {
    SiteSettings.quiet();
    ignite =
        Ignition.start(
            SiteSettings.of(node, directory, alone, failure -> faults.failure = failure));
    ignite
        .events()
        .localListen(
            event -> {
              faults.segmented = true;
              return false;
            },
            EventType.EVT_NODE_SEGMENTED);
  }

  @Override
  public @Nullable String failure() {
    return faults.failure;
  }

  @Override
  public ClusterStatus status() {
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

  @Override
  public void activate() {
    ignite.cluster().state(ClusterState.ACTIVE);
  }

  @Override
  public long baselineChanges() {
    // Ignite compares this number when a node joins, but has no public method for it.
    return ((IgniteEx) ignite).context().state().clusterState().baselineTopology().id();
  }

  @Override
  public void deactivate() {
    ignite.cluster().state(ClusterState.INACTIVE);
  }

  @Override
  public boolean isRebalancing() {
    return ignite.cacheNames().stream()
        .anyMatch(name -> ignite.cache(name).localMetrics().getRebalancingPartitionsCount() > 0);
  }

  @Override
  public void setBaseline(SortedSet<String> names) {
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

  @Override
  public void acceptLosses() {
    ignite.resetLostPartitions(ignite.cacheNames());
  }

  @Override
  public void checkpoint() {
    try {
      ((IgniteEx) ignite).context().cache().context().database().waitForCheckpoint("import");
    } catch (IgniteCheckedException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public JobStore store(Supplier<Site> site) {
    return new IgniteJobStore(ignite, site);
  }

  @Override
  public void close() {
    awaitDeactivation();
    Ignition.stop(ignite.name(), true);
  }

  /**
   * Ignite reports a cluster as inactive before its oldest member has cleared its pages. A stop
   * interrupts Ignite's wait for the clearing threads. Ignite then frees their memory, and the JVM
   * crashes.
   */
  private void awaitDeactivation() {
    GridKernalContext context = ((IgniteEx) ignite).context();
    if (context.isStopping()) {
      return;
    }
    for (var exchange : context.cache().context().exchange().exchangeFutures()) {
      ExchangeActions actions = exchange.exchangeActions();
      if (actions != null && actions.deactivate()) {
        CountDownLatch ended = new CountDownLatch(1);
        exchange.listen(ended::countDown);
        if (!Uninterruptibles.awaitUninterruptibly(ended, DEACTIVATION_LIMIT)) {
          log.warn("jobs: the store stops, although its site has not finished closing it");
          return;
        }
      }
    }
  }
}
