// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.frigate;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.serving.dispatch.Serving;
import io.rhizome.node.serving.ingress.Ingress;
import java.util.concurrent.Executor;

/** The parts of the node that {@link FrigateFeature} uses. */
public interface FrigateContext extends FeatureContext {
  NodeConfig config();

  Executor blocking();

  Access access();

  Serving serving();

  Ingress ingress();

  NodeSecrets secrets();
}
