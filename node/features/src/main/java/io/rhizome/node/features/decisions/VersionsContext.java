// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.decisions;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.cluster.NodeAdvertisement;
import io.rhizome.node.core.decisions.Decisions;
import io.rhizome.node.core.members.KnownMembers;
import io.rhizome.node.core.mesh.LinkProfiles;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.serving.names.ModelNames;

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
