// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.conflicts;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;

/** The parts of the node that {@link ConflictsFeature} uses. */
public interface ConflictsContext extends FeatureContext {
  Membership membership();

  KnownMembers members();

  Models models();
}
