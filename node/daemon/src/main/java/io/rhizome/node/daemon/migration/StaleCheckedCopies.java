// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.migration;

import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes the checked copies of state files if a release up to 0.3 has run since they were written.
 * Such a release changes only the plain copies, over which the checked ones would take precedence.
 * The count of starts shows that it has run.
 */
final class StaleCheckedCopies {
  private static final Logger log = LoggerFactory.getLogger(StaleCheckedCopies.class);

  private StaleCheckedCopies() {}

  /**
   * Needs no room on the disk.
   *
   * @throws IOException on a read-only disk, because stale copies could undo a revocation
   */
  static void delete(StateDirectory found) throws IOException {
    StateFile<Long> starts = NodeFiles.starts(found);
    if (readPlain(starts.path()) <= starts.read().orElse(Long.MAX_VALUE)) {
      return;
    }
    log.warn("an earlier release has run in {}, so its files get new checksums", found.path());
    Path witness = starts.path().resolveSibling("." + starts.path().getFileName() + ".checked");
    try {
      for (Path copy : found.checkedCopies()) {
        if (!copy.equals(witness)) {
          DurableFiles.delete(copy);
        }
      }
      // Deleted last, so that the next start repeats what a crash has interrupted.
      DurableFiles.delete(witness);
    } catch (IOException e) {
      throw new IOException(
          "an earlier release has run in %s, and its files cannot be converted: %s; make the disk writable, and start the node again"
              .formatted(found.path(), e.getMessage()),
          e);
    }
  }

  /** Returns the count in the plain copy; 0 if that is missing or damaged. */
  private static long readPlain(Path file) {
    try {
      return StateFormat.Codec.COUNTER.decoder().decode(Files.readAllBytes(file));
    } catch (IOException | IllegalArgumentException e) {
      return 0;
    }
  }
}
