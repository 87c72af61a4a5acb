// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.entries;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;

/** The parts of the node that {@link EntriesFeature} uses. */
public interface EntriesContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  PolicyEnrolledMembers enrolled();

  Access access();

  PolicyRouting routing();

  Serving serving();

  ModelNames names();
}
