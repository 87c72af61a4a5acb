// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.transfer;

import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.core.access.Access;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.routing.PolicyRouting;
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
