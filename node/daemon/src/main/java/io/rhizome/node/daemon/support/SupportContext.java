// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.support;

import io.rhizome.node.mesh.feature.FeatureContext;
import io.rhizome.node.serving.dispatch.Serving;
import java.util.concurrent.Executor;

/** The parts of the node that {@link SupportFeature} uses. */
public interface SupportContext extends FeatureContext {
  Executor blocking();

  Serving serving();
}
