// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.ignite;

import io.rhizome.node.jobs.Site;
import java.io.Serializable;
import java.util.Collection;
import java.util.Objects;
import java.util.stream.Collectors;
import org.apache.ignite.Ignite;
import org.apache.ignite.cluster.BaselineNode;
import org.apache.ignite.cluster.ClusterNode;
import org.apache.ignite.configuration.TopologyValidator;
import org.apache.ignite.resources.IgniteInstanceResource;
import org.jspecify.annotations.Nullable;

/**
 * Allows writes only if a majority of the baseline is live, so that only one side of a partition
 * writes. In a site of two, one node is enough. Such a site survives a crash, but may run items
 * twice during a partition.
 */
public final class Majority implements TopologyValidator, Serializable {
  private static final long serialVersionUID = 1;

  @IgniteInstanceResource private transient @Nullable Ignite ignite;

  @Override
  public boolean validate(Collection<ClusterNode> nodes) {
    Collection<BaselineNode> all =
        Objects.requireNonNull(ignite, "not injected").cluster().currentBaselineTopology();
    if (all == null) {
      return true;
    }
    var here = nodes.stream().map(ClusterNode::consistentId).collect(Collectors.toSet());
    long present = all.stream().filter(node -> here.contains(node.consistentId())).count();
    return present >= Site.quorum(all.size());
  }
}
