// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.store.state.StateDirectory;

/** The parts of the node that {@link RolloutFeature} uses. */
public interface RolloutContext extends FeatureContext {
  StateDirectory state();

  Membership membership();

  KnownMembers members();

  PolicyEnrolledMembers enrolled();

  PeerCalls peers();

  PolicyStore policy();

  Models models();

  EventSink events();

  LinkProfiles links();

  ModelNames names();
}
