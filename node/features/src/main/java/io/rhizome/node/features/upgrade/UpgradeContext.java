// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.upgrade;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.serving.Serving;
import io.rhizome.store.state.StateDirectory;
import java.nio.file.Path;
import java.util.concurrent.Executor;

/** The parts of the node that {@link UpgradeFeature} uses. */
public interface UpgradeContext extends FeatureContext {
  NodeConfig config();

  StateDirectory state();

  Path statePath(String name);

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  PolicyStore policy();

  Models models();

  EventSink events();

  LinkProfiles links();

  Serving serving();
}
