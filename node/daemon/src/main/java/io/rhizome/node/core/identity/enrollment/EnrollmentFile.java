// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.identity.enrollment;

import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.store.NewerFormatException;
import io.rhizome.store.platform.FileModes;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * Persists the last known membership, so that a node can talk to peers before it reaches a voter.
 * The directory is private to its owner because the file contains the mesh key.
 */
public final class EnrollmentFile {
  /** The format number of a policy image, its first byte. */
  private static final int FORMAT = 1;

  private static final String OWNER_ONLY = "rwx------";

  private final Path file;
  private final DiskSeal seal;

  /** The file of that policy directory, which is made if it is absent. */
  public EnrollmentFile(Path directory) throws IOException {
    this(directory, DiskSeal.NONE);
  }

  /** The file of a node that may be sealed. */
  public EnrollmentFile(Path directory, DiskSeal seal) throws IOException {
    this.seal = seal;
    Files.createDirectories(directory);
    FileModes.set(directory, OWNER_ONLY);
    // A node that cannot save revocations must not start.
    directory.getFileSystem().provider().checkAccess(directory, AccessMode.WRITE);
    this.file = directory.resolve("admissions");
  }

  /** Reads what was saved last; empty if this node never knew of a founded mesh. */
  public Optional<Enrollments> load() throws IOException {
    if (!Files.isRegularFile(file)) {
      return Optional.empty();
    }
    byte[] stored = seal.read(file);
    try {
      NewerFormatException.refuseAbove(FORMAT, stored.length == 0 ? 0 : stored[0]);
      return Optional.of(Enrollments.of(PolicyCodec.image(stored).snapshot()));
    } catch (NewerFormatException e) {
      throw new ConfigException(file + " cannot be read: " + e.getMessage(), e);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(
          "%s is damaged (%s); delete it, and join again with: rhizome join TOKEN DIR"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /** Saves the membership and syncs it to disk. */
  public synchronized void save(Enrollments enrollments) throws IOException {
    seal.write(file, encode(enrollments));
  }

  DiskSeal seal() {
    return seal;
  }

  /** The content of a file for {@link #load}. */
  public static byte[] encode(Enrollments enrollments) {
    return PolicyCodec.encode(new PolicyImage(enrollments.policy(), List.of()));
  }
}
