// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports;

import io.rhizome.gossip.NodeId;
import io.rhizome.v1.EventAnswer;
import io.rhizome.v1.EventQuery;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import io.rhizome.v1.ReportQuery;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The merged reports and the events of the mesh, for features. Thread-safe; does not block. */
public interface MeshReports {
  /**
   * Reads the reports of a site, a region or the mesh. An owner answers from its own disk, unless
   * the query is live; other nodes ask an owner. A minute reaches the site's owners within about 5
   * seconds of its end, and the region's within 20 seconds, or 3 minutes across a metered link.
   *
   * <p>The result always completes, and lists what is missing. It fails only with an {@link
   * IllegalArgumentException}, for a bad span or an unknown site or region.
   */
  CompletableFuture<ReportAnswer> read(ReportQuery query);

  /** Reads events, with the same promises as {@link #read}. */
  CompletableFuture<EventAnswer> events(EventQuery query);

  /** The sites, regions and owners as this node sees them now. */
  ReportOwners owners();

  /**
   * Lets a feature add to this node's report at the end of each minute, such as its problems. The
   * contributor must not block.
   */
  void contribute(Consumer<Report.Builder> contributor);

  /**
   * Sets the receiver of the reports of this site's nodes, with their samples for drift. It gets
   * each report once, while this node owns the site, and must not block.
   */
  void watchNodes(Consumer<List<Report>> watcher);

  /** True if a node is at this site, and every route that lets data be here lets it be there. */
  boolean maySeeSamples(NodeId node);
}
