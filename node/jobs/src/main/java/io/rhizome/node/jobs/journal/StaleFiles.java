// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.journal;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Detects files that stayed unchanged for an hour while this node ran. Uses the monotonic clock, so
 * a jump of the wall clock has no effect. Not thread-safe.
 */
final class StaleFiles {
  private static final long OLD_NANOS = TimeUnit.HOURS.toNanos(1);

  private final Map<Path, Seen> seen = new HashMap<>();

  private record Seen(FileTime modified, long sinceNanos) {}

  /** Observes the file and returns whether it is stale. */
  boolean isOld(Path file, long nowNanos) throws IOException {
    FileTime modified;
    try {
      modified = Files.getLastModifiedTime(file);
    } catch (NoSuchFileException e) {
      return false;
    }
    Seen before = seen.get(file);
    if (before == null || !before.modified().equals(modified)) {
      seen.put(file, new Seen(modified, nowNanos));
      return false;
    }
    return nowNanos - before.sinceNanos() >= OLD_NANOS;
  }

  /** Forgets all other files. */
  void retain(Set<Path> files) {
    seen.keySet().retainAll(files);
  }
}
