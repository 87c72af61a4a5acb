// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.store.NewerFormatException;
import io.rhizome.store.platform.FileModes;
import io.rhizome.store.platform.ReadOnlyDisk;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.FileSystemException;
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

  private static final StateFormat<Enrollments> ENROLLMENTS =
      StateFormat.guarded(new StateFormat.Codec<>(EnrollmentFile::encode, EnrollmentFile::decode))
          .secret();

  private final StateFile<Enrollments> file;
  private final BootstrapMarker unfounded;

  /** The file of that policy directory. Restricts the directory to its owner if it exists. */
  public EnrollmentFile(StateDirectory policy) throws IOException {
    Path directory = policy.path();
    if (Files.isDirectory(directory)) {
      requireOwner(directory);
    }
    this.file = policy.file("admissions", ENROLLMENTS);
    this.unfounded = new BootstrapMarker(policy);
  }

  /** A node of the wrong user could never save a revocation. A read-only disk is only reported. */
  private static void requireOwner(Path directory) throws IOException {
    try {
      FileModes.set(directory, OWNER_ONLY);
      directory.getFileSystem().provider().checkAccess(directory, AccessMode.WRITE);
    } catch (FileSystemException e) {
      if (!ReadOnlyDisk.isCauseOf(e)) {
        throw e;
      }
    }
  }

  /**
   * Reads what was saved last; empty if this node never knew of a founded mesh.
   *
   * @throws UnreadableStateException if the file is damaged, or of a newer release
   */
  public Optional<Enrollments> load() {
    return file.read();
  }

  /** Saves the membership and syncs it to disk. */
  public void save(Enrollments enrollments) throws IOException {
    file.write(enrollments);
    unfounded.clear();
  }

  /** Saves the membership once the disk takes it. */
  public void saveEventually(Enrollments enrollments) {
    file.writeEventually(enrollments);
  }

  private static Enrollments decode(byte[] content) {
    NewerFormatException.refuseAbove(FORMAT, content.length == 0 ? 0 : content[0]);
    return Enrollments.of(PolicyCodec.image(content).snapshot());
  }

  /** The content of a file for {@link #load}. */
  public static byte[] encode(Enrollments enrollments) {
    return PolicyCodec.encode(new PolicyImage(enrollments.policy(), List.of()));
  }
}
