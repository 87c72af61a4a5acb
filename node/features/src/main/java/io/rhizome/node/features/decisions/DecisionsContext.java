// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.decisions;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.decisions.Decisions;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.features.FeatureContext;

/** The parts of the node that {@link DecisionsFeature} uses. */
public interface DecisionsContext extends FeatureContext {
  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  LinkProfiles links();

  Decisions decisions();
}
