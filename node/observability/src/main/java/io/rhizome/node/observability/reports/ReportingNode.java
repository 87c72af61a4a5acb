// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports;

import io.rhizome.gossip.NodeId;

/**
 * An enrolled node, as far as reports are concerned.
 *
 * @param site empty for a node without a site; all such nodes form one site
 * @param region empty for a site without a region; all such sites form one region
 * @param present true if gossip counts the node as alive or suspect
 * @param dialsOutOnly true if other sites reach the node only through a relay
 */
public record ReportingNode(
    NodeId id, String name, String site, String region, boolean present, boolean dialsOutOnly) {}
