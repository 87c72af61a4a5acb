// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.vectors;

import io.rhizome.node.core.cluster.Membership;
import io.rhizome.node.core.decisions.Decisions;
import io.rhizome.node.core.identity.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.core.models.ManifestResolver;
import io.rhizome.node.core.models.Models;
import io.rhizome.node.executor.Executor;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.request.serving.names.ModelNames;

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
