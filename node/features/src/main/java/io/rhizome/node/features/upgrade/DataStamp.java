// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.upgrade;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.Housekeeping;
import io.rhizome.store.release.Release;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The file {@code oldest-reader} in a node's directory, which names the oldest release that reads
 * all of its data. No upgrade replaces the loader, so each release checks this itself. Blocks.
 *
 * @param data the node's directory
 */
public record DataStamp(Path data) {
  /** The resource of the main jar that names the oldest reader of what that release writes. */
  public static final String RESOURCE = "rhizome-oldest-replaceable.txt";

  private static final String FILE = "oldest-reader";

  /** The oldest reader of a directory without the file. */
  private static final String UNSTAMPED = "0.5.0";

  /**
   * Refuses a release that cannot read the data, and otherwise raises the stamp.
   *
   * @param oldestReader the oldest release that reads what this one writes
   */
  public void claim(String version, String oldestReader) throws IOException {
    if (!allows(version)) {
      throw new ConfigException(
          "the data in %s needs release %s or newer, and this is %s; install a newer package"
              .formatted(data, read(), version));
    }
    if (Release.compareVersions(oldestReader, read()) > 0 && !DirectoryLock.isHeld(data)) {
      // A node must start on a full disk too. The next start tries again.
      Housekeeping.attempt(
          () -> DurableFiles.replacePrivate(data.resolve(FILE), oldestReader + "\n"));
    }
  }

  /** True if a release reads the data. {@code 0.6.0-rc1} counts as {@code 0.6.0}. */
  boolean allows(String version) throws IOException {
    return Release.compareVersions(version.split("-", 2)[0], read()) >= 0;
  }

  private String read() throws IOException {
    Path file = data.resolve(FILE);
    String text =
        Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1).strip() : "";
    return Release.isVersion(text) ? text : UNSTAMPED;
  }
}
