// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.support;

import io.rhizome.node.features.FeatureContext;
import io.rhizome.node.request.serving.Serving;
import java.util.concurrent.Executor;

/** The parts of the node that {@link SupportFeature} uses. */
public interface SupportContext extends FeatureContext {
  Executor blocking();

  Serving serving();
}
