// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.Optional;

/** The placement rules of a mesh. Does not block or throw. */
@FunctionalInterface
public interface PlacementPolicy {
  /** The rule for a model; empty if placement leaves the model alone. */
  Optional<PlacementRule> rule(String model);
}
