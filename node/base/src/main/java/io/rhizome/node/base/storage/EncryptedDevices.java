// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.storage;

import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Detects from Linux's sysfs whether dm-crypt lies below a directory, also through LVM or RAID.
 *
 * @param sysfs the mount point of sysfs
 */
public record EncryptedDevices(Path sysfs) {
  /** Cryptsetup also names its verity and integrity devices CRYPT-, but those encrypt nothing. */
  private static final Pattern CRYPT =
      Pattern.compile("CRYPT-(LUKS[12]|PLAIN|BITLK|TCRYPT|LOOPAES|FVAULT2)-");

  /** The directories with users' data. Each may be a link or a mount of another device. */
  private static final List<String> DIRECTORIES =
      List.of("", "models", "jobs", "pipelines", "videos", "policy", "drift");

  /** Returns the statement of the settings, or else whether all of the node's data is encrypted. */
  public static boolean holdDataOf(NodeConfig config) {
    Boolean stated = config.storage().encrypted();
    if (stated != null) {
      return stated;
    }
    EncryptedDevices devices = new EncryptedDevices(Path.of("/sys"));
    return Files.exists(config.data())
        && DIRECTORIES.stream()
            .map(config.data()::resolve)
            .filter(Files::exists)
            .allMatch(devices::hold);
  }

  private boolean hold(Path directory) {
    try {
      return isEncrypted((Long) Files.getAttribute(directory, "unix:dev"));
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      // Other systems have neither device numbers nor sysfs. An unknown device counts as plain.
      return false;
    }
  }

  /** Takes a device number in the encoding of glibc's {@code makedev}. */
  boolean isEncrypted(long device) throws IOException {
    long major = (device >> 8) & 0xfff;
    long minor = (device & 0xff) | ((device >> 12) & 0xffffff00L);
    return isEncrypted(sysfs.resolve("dev/block/" + major + ":" + minor));
  }

  private static boolean isEncrypted(Path device) throws IOException {
    Path uuid = device.resolve("dm/uuid");
    if (Files.exists(uuid) && CRYPT.matcher(Files.readString(uuid)).lookingAt()) {
      return true;
    }
    if (!Files.isDirectory(device.resolve("slaves"))) {
      return false;
    }
    try (Stream<Path> listed = Files.list(device.resolve("slaves"))) {
      List<Path> below = listed.toList();
      for (Path lower : below) {
        if (!isEncrypted(lower)) {
          return false;
        }
      }
      return !below.isEmpty();
    }
  }
}
