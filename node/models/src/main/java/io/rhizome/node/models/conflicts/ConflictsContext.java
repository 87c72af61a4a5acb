// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.conflicts;

import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.models.Models;

/** The parts of the node that {@link ConflictsFeature} uses. */
public interface ConflictsContext extends FeatureContext {
  Membership membership();

  KnownMembers members();

  Models models();
}
