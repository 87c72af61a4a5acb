// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import java.time.Duration;

/**
 * The machines and the uplink of each site of a tier.
 *
 * @param workers the requests that a machine runs at once; with 0, it only routes
 * @param admission false for a plain queue in order of arrival, without the node's admission
 *     control
 * @param queue the most requests that wait for a worker
 * @param speed divides the run times of all models
 * @param processing the time that a node needs for each request, answer or probe that it receives
 * @param memory the memory of a machine for models
 * @param pricePerHour the price of a machine while it has a model loaded
 * @param bandwidth the rate of the uplink in each direction
 * @param pricePerGb the price of traffic that leaves the site, unless policy prices the link
 */
public record TierSetup(
    Integer nodes,
    Integer workers,
    Boolean admission,
    Integer queue,
    Double speed,
    Duration processing,
    DataSize memory,
    Double pricePerHour,
    Bandwidth bandwidth,
    Double pricePerGb) {
  /** The most nodes of a mesh. */
  public static final int MAX_NODES = 2_000;

  static final TierSetup DEFAULT = ScenarioTypes.defaults(TierSetup.class);

  public TierSetup {
    nodes = SetupFields.whole("nodes", nodes, 1, 0, MAX_NODES);
    workers = SetupFields.whole("workers", workers, 4, 0, 1_000);
    admission = SetupFields.or(admission, true);
    queue = SetupFields.queue(queue, admission);
    speed = SetupFields.number("speed", speed, 1, 0.001, 1_000);
    processing = SetupFields.processing(processing);
    memory = SetupFields.or(memory, DataSize.parse("64GB"));
    pricePerHour = SetupFields.number("pricePerHour", pricePerHour, 0, 0, 1e15);
    bandwidth = SetupFields.or(bandwidth, Bandwidth.parse("1Gbit"));
    pricePerGb = SetupFields.number("pricePerGb", pricePerGb, 0, 0, 1e15);
  }
}
