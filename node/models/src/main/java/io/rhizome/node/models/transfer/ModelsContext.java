// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import java.util.concurrent.Executor;

/** The parts of the node that {@link ModelsFeature} uses. */
public interface ModelsContext extends FeatureContext {
  EventLoops loops();

  Executor blocking();

  PolicyEnrolledMembers enrolled();

  Access access();

  PolicyRouting routing();

  Models models();
}
