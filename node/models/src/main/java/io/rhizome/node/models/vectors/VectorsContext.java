// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.vectors;

import io.rhizome.node.executor.Executor;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.Models;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;

/** The parts of the node that {@link VectorsFeature} uses. */
public interface VectorsContext extends FeatureContext {
  Membership membership();

  Decisions decisions();

  PolicyEnrolledMembers enrolled();

  PolicyStore policy();

  Executor executor();

  Models models();

  ManifestResolver manifests();

  ModelNames names();
}
