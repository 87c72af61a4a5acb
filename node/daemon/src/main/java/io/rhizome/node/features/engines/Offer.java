// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.engines;

import io.rhizome.node.core.engines.EngineModel;
import io.rhizome.scheduler.Load;
import java.util.Comparator;

/** An engine that serves a model now. */
record Offer(AttachedEngine engine, EngineModel model, Load load) {
  static final Comparator<Load> SOONEST =
      Comparator.comparing(load -> load.queueNanos() + load.serviceNanos());
}
