// SPDX-License-Identifier: Apache-2.0
/**
 * The life of a node's member of its site's job store. Start reading at {@link
 * io.rhizome.node.jobs.cluster.IgniteSite}, which drives two state machines: {@code ClosingPlan}
 * decides when the store is open, and {@code SitePlan} how its members form one cluster. Reaches
 * Ignite only through {@link io.rhizome.node.jobs.cluster.Cluster}.
 */
@NullMarked
package io.rhizome.node.jobs.cluster;

import org.jspecify.annotations.NullMarked;
