// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store;

import java.nio.file.Path;

/**
 * A file in the store that no model references.
 *
 * @param file the path within the store
 * @param bytes the file size
 * @param kind the reason why it is unreferenced
 */
public record UnreferencedFile(Path file, long bytes, Kind kind) {
  /** The reason why a file is unreferenced. */
  public enum Kind {
    /** An incomplete download, which a later fetch would resume. */
    UNFINISHED,
    /** A file that failed digest verification. */
    DAMAGED,
    /** A file that no stored manifest lists. */
    UNUSED
  }
}
