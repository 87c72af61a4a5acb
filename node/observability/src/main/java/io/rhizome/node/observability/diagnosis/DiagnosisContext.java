// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.store.state.StateDirectory;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** The parts of the node that {@link DiagnosisFeature} uses. */
public interface DiagnosisContext extends FeatureContext {
  StateDirectory state();

  Executor blocking();

  NodeAdvertisement advertisement();

  LinkTraffic traffic();

  PolicyStore policy();

  Supplier<List<Problem>> problems();

  LinkProfiles links();

  Membership membership();
}
