// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.entries;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.core.access.Access;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.Serving;
import io.rhizome.node.request.serving.names.ModelNames;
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
