// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Detects mains power through Linux sysfs. A machine is on battery if it has one and no supply is
 * online. If the state is unknown, it counts as on mains. The result is cached for a few seconds.
 * Thread-safe.
 */
final class MainsPower implements BooleanSupplier {
  /** Contains one directory per power supply. */
  static final Path SUPPLIES = Path.of("/sys/class/power_supply");

  /** The lifetime of a cached result. */
  static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Path supplies;
  private final LongSupplier nanoTime;
  private boolean looked;
  private long lookedNanos;
  private boolean onMains;

  MainsPower(Path supplies, LongSupplier nanoTime) {
    this.supplies = supplies;
    this.nanoTime = nanoTime;
  }

  @Override
  public synchronized boolean getAsBoolean() {
    long now = nanoTime.getAsLong();
    if (!looked || now - lookedNanos >= FRESH_NANOS) {
      onMains = readSupplies();
      lookedNanos = now;
      looked = true;
    }
    return onMains;
  }

  private boolean readSupplies() {
    boolean battery = false;
    try (DirectoryStream<Path> all = Files.newDirectoryStream(supplies)) {
      for (Path supply : all) {
        String type = value(supply, "type");
        if (isPlug(type) && isOnline(supply)) {
          return true;
        }
        // Ignore the batteries of peripherals such as a mouse.
        battery |= type.equals("Battery") && !value(supply, "scope").equals("Device");
      }
    } catch (IOException | DirectoryIteratorException e) {
      // The system is not Linux, or access is denied. Most nodes are on mains power.
      return true;
    }
    return !battery;
  }

  private static boolean isPlug(String type) {
    return type.equals("Mains") || type.startsWith("USB");
  }

  /**
   * The value is 1 for an online supply, or 2 for an online USB supply with programmable voltage.
   */
  private static boolean isOnline(Path supply) throws IOException {
    String online = value(supply, "online");
    return online.equals("1") || online.equals("2");
  }

  /** Returns an attribute of the supply, or an empty string if it is absent. */
  private static String value(Path supply, String name) throws IOException {
    try {
      return Files.readString(supply.resolve(name)).strip();
    } catch (NoSuchFileException e) {
      return "";
    }
  }
}
