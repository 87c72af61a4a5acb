// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy;

import java.io.IOException;
import java.util.Optional;

/** A file that keeps policy state across restarts. Blocks on disk. */
public interface ImageFile {
  /** Returns the last saved content, or empty if none is available. */
  Optional<byte[]> load() throws IOException;

  /** Replaces the content atomically, even across a power failure. */
  void save(byte[] encoded) throws IOException;

  /**
   * Adds to the content, as atomically as {@link #save}.
   *
   * @return false if nothing was added, and the caller must save the whole content
   */
  default boolean append(byte[] more) throws IOException {
    return false;
  }
}
