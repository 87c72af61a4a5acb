// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.function.BiConsumer;
import java.util.function.ObjDoubleConsumer;
import org.jspecify.annotations.Nullable;

/** What placement needs of this node's request path. Thread-safe; does not block. */
public interface LocalRequests {
  /** The successful runs of one version since the node's start, and their time on one core. */
  record Totals(long runs, long nanos) {}

  Holders holders(String model);

  boolean isPaused();

  /**
   * Sets the observer of requests that start, with the number that each counts as; null for none.
   */
  void observeStarts(@Nullable ObjDoubleConsumer<Request> observer);

  /** Passes on the totals of each version that has run here. */
  void forEachVersion(BiConsumer<VersionKey, Totals> action);

  /** Sets the rules that say which standby copies may answer. */
  void setFailover(Failover rules);
}
