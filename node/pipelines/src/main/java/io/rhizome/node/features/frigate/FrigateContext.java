// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.frigate;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.secret.NodeSecrets;
import io.rhizome.node.core.access.Access;
import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.ingress.Ingress;
import io.rhizome.node.request.serving.Serving;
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
