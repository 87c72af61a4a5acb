// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.quorum;

import io.rhizome.node.policy.ImageFile;
import java.io.IOException;
import java.util.Optional;

/**
 * Orders the writers of the policy copy. A store that was replaced still saves once more, on its
 * own thread, and must not overwrite what its successor wrote. Thread-safe.
 */
final class CopyWriters {
  private final ImageFile file;
  private long newest;

  CopyWriters(ImageFile file) {
    this.file = file;
  }

  /** Returns the file for a new writer. All earlier writers' saves are dropped from then on. */
  synchronized ImageFile next() {
    long turn = ++newest;
    return new ImageFile() {
      @Override
      public Optional<byte[]> load() throws IOException {
        return file.load();
      }

      @Override
      public void save(byte[] encoded) throws IOException {
        saveInTurn(turn, encoded);
      }
    };
  }

  private synchronized void saveInTurn(long turn, byte[] encoded) throws IOException {
    if (turn == newest) {
      file.save(encoded);
    }
  }
}
