// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

/** A request that an engine answers. Thread-safe; does not block. */
public interface StreamHandle {
  /** The call of a request that has ended already. */
  StreamHandle NONE =
      new StreamHandle() {
        @Override
        public void request(int chunks) {}

        @Override
        public void cancel() {}
      };

  /** Allows that many more calls of {@link EngineListener#onChunk}. None is allowed at first. */
  void request(int chunks);

  /** Closes the connection to the engine, which then stops its work. Idempotent. */
  void cancel();
}
