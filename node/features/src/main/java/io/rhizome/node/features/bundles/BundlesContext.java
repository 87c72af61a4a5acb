// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.bundles;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.access.Access;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.identity.revocations.Revocations;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;

/** The parts of the node that {@link BundlesFeature} uses. */
public interface BundlesContext extends FeatureContext {
  StateDirectory state();

  NodeAdvertisement advertisement();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  PolicyStore policy();

  Revocations revocations();

  Access access();

  PolicyRouting routing();

  Models models();

  EventSink events();
}
