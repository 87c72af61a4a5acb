// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.members;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import java.util.Collection;
import org.jspecify.annotations.Nullable;

/** The enrolled members at one revision of policy. Immutable. */
public interface EnrollmentView extends EnrolledMembers {
  /** Increases with each change of the members. */
  long revision();

  Collection<Roster.Entry> nodes();

  Collection<Roster.Entry> operators();

  /** Returns the entry of a node whose rights are limited; null for any other. */
  Roster.@Nullable Entry limited(NodeId node);
}
