// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.rollout;

import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.serving.names.ModelNames;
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
