// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions.exchange;

import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;

/** The parts of the node that {@link DecisionsFeature} uses. */
public interface DecisionsContext extends FeatureContext {
  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  LinkProfiles links();

  Decisions decisions();
}
