// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.serving.dispatch.Serving;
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
