// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import java.io.IOException;
import java.util.Optional;

/** A camera, a file or a subscription. */
public interface InputSource extends AutoCloseable {
  /** A fault, as a clause about the pipeline, and its remedy. */
  record Shortfall(String fault, String remedy) {}

  /** Takes what a source reads, on the source's threads. */
  interface Receiver {
    /** Called when the source has begun to work. */
    void onFlowing();

    /** Takes an input. Blocks while there is no room, unless the source is live. */
    void receive(SourceInput input) throws InterruptedException;

    /** Called for an input that the source had to drop, on any thread. */
    void onDropped();

    /** Called for a frame that came before a key frame, or that was not decoded whole. */
    void onDamaged();
  }

  /**
   * Connects, and reads until a file ends. May be called again after a failure.
   *
   * @throws IOException if the source fails; the message holds no password
   */
  void read(Receiver receiver) throws IOException, InterruptedException;

  /** Identifies the frames of a file that is played once; empty for other sources. Blocks. */
  default String fileId() {
    return "";
  }

  /** Returns the reason why the inputs of a source that works are late or lost. Thread-safe. */
  default Optional<Shortfall> shortfall() {
    return Optional.empty();
  }

  /**
   * Releases the memory of all inputs, and ends a read that an interrupt does not end. Thread-safe;
   * may block on the disk.
   */
  @Override
  void close();
}
