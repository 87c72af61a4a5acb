// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.recall;

import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.mesh.PeerCalls;
import io.rhizome.node.features.FeatureContext;

/** The parts of the node that {@link MembersFeature} uses. */
public interface MembersContext extends FeatureContext {
  KnownMembers members();

  PeerCalls peers();

  LinkProfiles links();
}
