// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.events.EventSink;
import io.rhizome.node.mesh.cluster.NodeAdvertisement;
import io.rhizome.node.mesh.feature.FeatureContext;
import java.util.concurrent.Executor;

/** The parts of the node that {@link EnginesFeature} uses. */
public interface EnginesContext extends FeatureContext {
  NodeConfig config();

  Executor blocking();

  NodeAdvertisement advertisement();

  EventSink events();
}
