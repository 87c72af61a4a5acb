// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.placement;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.models.ManifestResolver;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.executor.local.LocalExecutor;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.node.request.serving.names.ModelNames;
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
