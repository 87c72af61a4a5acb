// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions.exchange;

import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.names.ModelNames;

/** The parts of the node that {@link VersionsFeature} uses. */
public interface VersionsContext extends FeatureContext {
  Membership membership();

  KnownMembers members();

  NodeAdvertisement advertisement();

  LinkProfiles links();

  Decisions decisions();

  Models models();

  ModelNames names();
}
