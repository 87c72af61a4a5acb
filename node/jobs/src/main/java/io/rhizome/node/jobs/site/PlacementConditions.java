// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.site;

import io.rhizome.node.jobs.DailyWindow;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobPlacement;
import java.time.InstantSource;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Checks a job's {@link JobPlacement} on this node: the window must be open by the local clock, and
 * the node must be on mains power if the job requires it. Thread-safe.
 */
public final class PlacementConditions implements StartConditions {
  private final String node;
  private final InstantSource clock;
  private final BooleanSupplier onMains;

  /**
   * Creates the conditions.
   *
   * @param node this node's display name
   * @param onMains the current power state; must be fast and thread-safe
   */
  public PlacementConditions(String node, InstantSource clock, BooleanSupplier onMains) {
    this.node = node;
    this.clock = clock;
    this.onMains = onMains;
  }

  @Override
  public Optional<String> whyNot(Job job) {
    JobPlacement wanted = job.spec().placement();
    Optional<DailyWindow> window = wanted.window();
    if (window.isPresent() && !window.get().contains(clock.instant())) {
      return Optional.of("its window " + window.get() + " is shut");
    }
    if (wanted.mains() && !onMains.getAsBoolean()) {
      return Optional.of("it waits for nodes on mains power; " + node + " is on battery");
    }
    return Optional.empty();
  }
}
