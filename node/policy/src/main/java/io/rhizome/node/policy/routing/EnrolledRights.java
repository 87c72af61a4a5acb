// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.routing;

import io.rhizome.node.keys.NodeRights;
import io.rhizome.scheduler.ServingRights;
import org.jspecify.annotations.Nullable;

/** The rights of a node's enrollment, in the form that routers and placement use. */
record EnrolledRights(NodeRights rights) implements ServingRights {
  @Override
  public @Nullable String denialReason(@Nullable String tenant, String model) {
    return rights.denialReason(tenant, model);
  }
}
