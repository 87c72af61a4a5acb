// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.platform;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Sets and checks POSIX modes, if the system has them. Windows has none: there, a file inherits the
 * access rights of its directory.
 */
public final class FileModes {
  private FileModes() {}

  /** Returns whether the path's file system follows POSIX. */
  public static boolean isPosix(Path path) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix");
  }

  /** Returns the attributes with which a file is created for its owner alone. */
  public static FileAttribute<?>[] ownerOnly(Path file) {
    return isPosix(file)
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
        }
        : new FileAttribute<?>[0];
  }

  /** Gives a file or directory a mode, such as {@code rwx------}. */
  public static void set(Path path, String mode) throws IOException {
    Set<PosixFilePermission> wanted = PosixFilePermissions.fromString(mode);
    // A read-only file system rejects even a chmod that changes nothing.
    if (isPosix(path) && !Files.getPosixFilePermissions(path).equals(wanted)) {
      Files.setPosixFilePermissions(path, wanted);
    }
  }

  /** Returns whether the mode of a file gives its group or others any right. */
  public static boolean isShared(Path file) throws IOException {
    return isPosix(file)
        && !PosixFilePermissions.toString(Files.getPosixFilePermissions(file)).endsWith("------");
  }
}
