// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.routing.PolicyRouting;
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
