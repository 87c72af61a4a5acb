// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import io.rhizome.node.pipelines.mqtt.BrokerPublisher;
import io.rhizome.node.pipelines.mqtt.Publication;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Publishes retained snapshots on a connection without a will. A broker may close a connection for
 * a large message, and that must not make the pipeline look offline. One thread publishes; any may
 * ask.
 */
final class SnapshotPublisher implements AutoCloseable {
  private final BrokerPublisher publisher;
  private final SizeLimit limit;

  /** The failure of the latest snapshot; empty if that arrived. */
  private volatile String failure = "";

  SnapshotPublisher(BrokerPublisher publisher, LongSupplier nanos) {
    this.publisher = publisher;
    limit = new SizeLimit(Snapshots::smallerImages, nanos);
  }

  /** If no form of the image fits, an empty message removes the outdated one. Blocks. */
  void publish(Publication snapshot) throws InterruptedException {
    // Only a new connection tells whether the broker closed the old one because of the message.
    if (!tryToPublish(snapshot)) {
      tryToPublish(snapshot);
    }
  }

  /** Returns false if the broker gave no answer. */
  private boolean tryToPublish(Publication snapshot) throws InterruptedException {
    try {
      failure =
          limit
              .send(
                  snapshot.payload(),
                  image ->
                      publisher.publish(List.of(new Publication(snapshot.topic(), image, true))))
              .reason();
      return true;
    } catch (IOException e) {
      failure = String.valueOf(e.getMessage());
      return false;
    }
  }

  String failure() {
    return failure;
  }

  /** Describes the broker's limit while snapshots are reduced for it. */
  Optional<String> reduction() {
    return limit.fault();
  }

  @Override
  public void close() {
    publisher.close();
  }
}
