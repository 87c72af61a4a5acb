// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import java.util.List;
import java.util.Map;

/**
 * The result of planning.
 *
 * @param moves the moves that are safe now, those that restore a minimum first
 * @param deferred the unloads that have to wait until other copies are warm
 * @param targets the model versions that policy asks for
 */
public record PlacementPlan(List<Move> moves, List<Move> deferred, List<Target> targets) {
  /**
   * A model version that policy asks for.
   *
   * @param copies the number of copies that count after all moves
   * @param missing the number of copies that are still missing then
   * @param obstacles the number of nodes that each limit rules out; empty if nothing is missing
   */
  public record Target(
      VersionKey key,
      int copies,
      int missing,
      double requestsPerSecond,
      Map<Obstacle, Integer> obstacles) {}
}
