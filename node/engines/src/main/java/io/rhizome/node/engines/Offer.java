// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.scheduler.Forecast;
import io.rhizome.scheduler.Load;
import java.util.Comparator;

/**
 * An engine that serves a model now.
 *
 * @param correctionNanos what its {@link Forecast} adds to the times of its load, compared with the
 *     node's other engines; may be negative
 */
record Offer(AttachedEngine engine, EngineModel model, Load load, double correctionNanos) {
  static final Comparator<Load> SOONEST =
      Comparator.comparingLong(load -> load.queueNanos() + load.serviceNanos());
}
