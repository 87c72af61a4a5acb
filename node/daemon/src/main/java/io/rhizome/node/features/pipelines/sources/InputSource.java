// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import java.io.IOException;

/** A camera, a file or a subscription. */
public interface InputSource extends AutoCloseable {
  /** Takes what a source reads, on the reading thread. */
  interface Receiver {
    /** Called when the source has begun to work. */
    void onFlowing();

    /** Takes an input. Blocks while there is no room, unless the source is live. */
    void receive(SourceInput input) throws InterruptedException;

    /** Called for an input that the source had to drop, on any thread. */
    void onDropped();
  }

  /**
   * Connects, and reads until a file ends. May be called again after a failure.
   *
   * @throws IOException if the source fails; the message holds no password
   */
  void read(Receiver receiver) throws IOException, InterruptedException;

  /**
   * Releases the memory of all inputs, and ends a read that an interrupt does not end. Thread-safe;
   * does not block.
   */
  @Override
  void close();
}
