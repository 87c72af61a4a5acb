// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import io.rhizome.store.release.Release;
import io.rhizome.store.state.Seal;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import io.rhizome.text.ConfigException;
import java.nio.file.Path;

/**
 * The state file {@code oldest-reader}, which names the oldest release that reads all of a node's
 * data. No upgrade replaces the loader, so each release checks this itself. Release 0.6 reads only
 * the plain copy. Blocks.
 *
 * @param directory the node's directory
 */
public record DataStamp(StateDirectory directory) {
  /** The oldest reader while the mesh can go back. It is the oldest release that this replaces. */
  public static final String LAST_RELEASE = "0.6.0";

  /** The oldest reader after {@code rhizome upgrade finish}, and in a new mesh. */
  public static final String THIS_RELEASE = "0.7.0";

  /** The oldest reader of a directory without the file. */
  private static final String UNSTAMPED = "0.5.0";

  private static final StateFormat<String> VERSION =
      StateFormat.derived(StateFormat.Codec.TEXT.as(version -> version + "\n", DataStamp::parse));

  /** Returns the stamp of a directory that a running node may own. It cannot be raised. */
  public static DataStamp inspect(Path data) {
    return new DataStamp(StateDirectory.inspect(data, Seal.PLAIN));
  }

  /** Stamps a new directory in a mesh that cannot go back. */
  public static void shutOutLastRelease(Path data) {
    new DataStamp(StateDirectory.open(data)).raise(THIS_RELEASE);
  }

  /** Throws a {@link ConfigException} with the remedy if a release cannot read the data. */
  public void requireReadableBy(String version) {
    if (!allows(version)) {
      throw new ConfigException(
          "the data in %s needs release %s or newer, and this is %s; install a newer package"
              .formatted(directory.path(), read(), version));
    }
  }

  /** Shuts out the releases before a version. On a full disk, the new stamp waits in memory. */
  public void raise(String oldestReader) {
    if (Release.compareVersions(oldestReader, read()) > 0) {
      file().writeEventually(oldestReader);
    }
  }

  /** True if a release reads the data. {@code 0.6.0-rc1} counts as {@code 0.6.0}. */
  boolean allows(String version) {
    return Release.compareVersions(version.split("-", 2)[0], read()) >= 0;
  }

  private String read() {
    return file().read().orElse(UNSTAMPED);
  }

  private StateFile<String> file() {
    return directory.file("oldest-reader", VERSION);
  }

  private static String parse(String text) {
    if (!Release.isVersion(text.strip())) {
      throw new IllegalArgumentException("the stamp is not a version");
    }
    return text.strip();
  }
}
