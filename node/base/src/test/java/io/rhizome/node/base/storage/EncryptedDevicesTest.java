// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.storage;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
class EncryptedDevicesTest {
  private static final long DEVICE = 253 << 8 | 1;
  @TempDir Path sysfs;

  @Test
  void aVolumeIsEncryptedOnlyIfAllDevicesBelowItAre() throws IOException {
    EncryptedDevices devices = new EncryptedDevices(sysfs);
    assertThat(devices.isEncrypted(DEVICE)).isFalse();

    describe("", "LVM-x");
    describe("slaves/dm-0/", "CRYPT-LUKS2-0123-data");
    assertThat(devices.isEncrypted(DEVICE)).isTrue();

    describe("slaves/dm-2/", "CRYPT-VERITY-0123-usr");
    assertThat(devices.isEncrypted(DEVICE)).isFalse();
  }

  private void describe(String device, String uuid) throws IOException {
    Files.createDirectories(sysfs.resolve("dev/block/253:1/" + device + "slaves"));
    Files.writeString(
        Files.createDirectories(sysfs.resolve("dev/block/253:1/" + device + "dm")).resolve("uuid"),
        uuid + "\n");
  }
}
