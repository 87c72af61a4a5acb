// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.recall;

import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;

/** The parts of the node that {@link MembersFeature} uses. */
public interface MembersContext extends FeatureContext {
  KnownMembers members();

  PeerCalls peers();

  LinkProfiles links();
}
