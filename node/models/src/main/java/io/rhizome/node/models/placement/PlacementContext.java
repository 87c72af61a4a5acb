// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.placement;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import java.util.concurrent.Executor;

/** The parts of the node that {@link PlacementFeature} uses. */
public interface PlacementContext extends FeatureContext {
  StateDirectory state();

  Executor blocking();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  PolicyStore policy();

  PolicyRouting routing();

  LocalExecutor executor();

  int workers();

  Models models();

  LocalRequests requests();

  ManifestResolver manifests();

  EventSink events();

  LinkProfiles links();

  ModelNames names();
}
