// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.cluster;

import io.rhizome.node.jobs.JobStore;
import io.rhizome.node.jobs.Site;
import java.nio.file.Path;
import java.util.SortedSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The port to a running member of the site's Ignite cluster. Calls block, and fail with unchecked
 * exceptions. Not thread-safe, except for {@link #failure}.
 */
public interface Cluster extends AutoCloseable {
  /** The number of nodes that store an entry, if the site has so many. */
  int REPLICAS = 3;

  /** Starts members. */
  @FunctionalInterface
  interface Starter {
    /**
     * Starts a member, which takes seconds.
     *
     * @param alone whether to disable the discovery of peers
     */
    Cluster start(SiteNode node, Path directory, boolean alone);
  }

  /** Returns the fatal failure, or null if there is none. */
  @Nullable String failure();

  ClusterStatus status();

  /** Returns whether this member still receives replicas from others. */
  boolean isRebalancing();

  /** Returns how often the baseline of an active cluster has changed. Equal on all members. */
  long baselineChanges();

  void activate();

  /** Ends all reads and writes in the cluster, so that members can leave without losing entries. */
  void deactivate();

  /** Sets the baseline topology. Each node must be live or in the previous baseline. */
  void setBaseline(SortedSet<String> names);

  /** Resets lost partitions. Their contents are rebuilt from the journal. */
  void acceptLosses();

  /** Forces all that this member has stored to its disk. */
  void checkpoint();

  JobStore store(Supplier<Site> site);

  @Override
  void close();
}
