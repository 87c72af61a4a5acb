// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity;

import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Counts this node's starts, so that its gossip records supersede those of earlier runs. */
public final class BootEpoch {
  private BootEpoch() {}

  /**
   * Increments the counter, syncs it to disk and returns it. A missing file counts as 0. The caller
   * must hold the directory lock. Thread-safe.
   */
  public static synchronized int next(Path file) throws IOException {
    int last = read(file);
    if (last == Integer.MAX_VALUE) {
      throw damaged(file, new ArithmeticException("out of range: " + last));
    }
    DurableFiles.replacePrivate(file, (last + 1) + "\n");
    return last + 1;
  }

  /**
   * Raises the counter to at least {@code epoch} and syncs it to disk. Needed if the mesh has seen
   * a later run of this node than the disk records.
   */
  public static synchronized void raise(Path file, int epoch) throws IOException {
    if (read(file) < epoch) {
      DurableFiles.replacePrivate(file, epoch + "\n");
    }
  }

  private static int read(Path file) throws IOException {
    if (!Files.exists(file)) {
      return 0;
    }
    String text = Files.readString(file, StandardCharsets.UTF_8).trim();
    int last;
    try {
      last = Integer.parseInt(text);
    } catch (NumberFormatException e) {
      throw damaged(file, e);
    }
    if (last < 0) {
      throw damaged(file, new ArithmeticException("out of range: " + last));
    }
    return last;
  }

  private static ConfigException damaged(Path file, Exception cause) {
    return new ConfigException(
        file + ": not a counter; write into it a number larger than it ever held", cause);
  }
}
