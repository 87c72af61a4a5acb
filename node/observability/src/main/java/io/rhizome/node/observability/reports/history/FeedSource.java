// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import io.rhizome.node.observability.reports.ReportingNode;

/** The origin of a feed of reports and events. */
public sealed interface FeedSource {
  /** A site's merged reports, and the events that its nodes recorded. */
  record OfSite(String site) implements FeedSource {}

  /** A node's own reports and events. */
  record OfNode(long idPrefix, String name) implements FeedSource {
    public OfNode(ReportingNode node) {
      this(node.id().prefix(), node.name());
    }
  }
}
