// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.support;

import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.store.FileModelStore;
import io.rhizome.store.swarm.DownloadConfig;
import java.time.Duration;

/**
 * The limits on a node's models.
 *
 * @param maxModels the maximum number of stored versions, at least 1
 * @param maxFileBytes the maximum size of a file
 * @param maxQueuedOperations the queue length above which operations are rejected
 * @param gossipDelay the time to wait for gossip to advertise a model pushed to another node
 * @param stallTimeout the time after which a download gives up on a peer that sends nothing
 * @param loadTimeout the timeout for loading, warming up or unloading
 * @param maxBytesPerSecond the limit on the total download rate; 0 for none
 * @param device the default device
 */
public record ModelsConfig(
    int maxModels,
    long maxFileBytes,
    int maxQueuedOperations,
    Duration gossipDelay,
    Duration stallTimeout,
    Duration loadTimeout,
    long maxBytesPerSecond,
    DeviceChoice device) {
  /** The default limits, with an unlimited download rate and automatic device selection. */
  public static final ModelsConfig DEFAULT =
      new ModelsConfig(
          256,
          FileModelStore.DEFAULT_MAX_FILE_BYTES,
          64,
          Duration.ofSeconds(3),
          Duration.ofSeconds(30),
          Duration.ofMinutes(10),
          0,
          DeviceChoice.AUTO);

  /** Returns a copy with another download rate limit. */
  public ModelsConfig withMaxBytesPerSecond(long cap) {
    return new ModelsConfig(
        maxModels,
        maxFileBytes,
        maxQueuedOperations,
        gossipDelay,
        stallTimeout,
        loadTimeout,
        cap,
        device);
  }

  /** Returns a copy with another default device. */
  public ModelsConfig withDevice(DeviceChoice other) {
    return new ModelsConfig(
        maxModels,
        maxFileBytes,
        maxQueuedOperations,
        gossipDelay,
        stallTimeout,
        loadTimeout,
        maxBytesPerSecond,
        other);
  }

  public DownloadConfig download() {
    return DownloadConfig.stallingAfter(stallTimeout.toNanos());
  }
}
