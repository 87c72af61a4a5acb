// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** Reads a machine's power draw from Linux sysfs, or estimates it. Blocks. Not thread-safe. */
final class PowerMeter {
  private static final double MICRO = 1e-6;

  private final Path classes;
  private final NodeConfig.Power rated;
  private final DoubleSupplier utilisation;
  private final Map<Path, Energy> lastEnergy = new HashMap<>();

  /** The origins of a reading, in order of preference. */
  enum Source {
    /** The ACPI power meter of a server. */
    METER,
    /** A discharging battery. */
    BATTERY,
    /** The configured draw, interpolated by utilisation. */
    ESTIMATE,
    /** The RAPL counters of the processors, which miss the rest of the machine. */
    CPU,
    UNKNOWN
  }

  /** The current draw, and the draw that one more busy core adds. Both are 0 if unknown. */
  record Draw(Source source, double watts, double wattsPerCore) {}

  private record Energy(double joules, long atNanos) {}

  /**
   * Creates a meter.
   *
   * @param classes the directory {@code /sys/class}
   * @param utilisation the machine's utilisation from 0 to 1
   */
  PowerMeter(Path classes, NodeConfig.Power rated, DoubleSupplier utilisation) {
    this.classes = classes;
    this.rated = rated;
    this.utilisation = utilisation;
  }

  Draw read(long nowNanos, int cores) {
    int range = rated.maxWatts() - rated.idleWatts();
    boolean isRated = rated.maxWatts() > 0;
    for (Source source : Source.values()) {
      double watts =
          switch (source) {
            case METER -> sum("hwmon", PowerMeter::meterWatts);
            case BATTERY -> sum("power_supply", PowerMeter::batteryWatts);
            case ESTIMATE -> isRated ? rated.idleWatts() + range * utilisation.getAsDouble() : 0;
            case CPU -> sum("powercap", zone -> packageWatts(zone, nowNanos));
            case UNKNOWN -> 0;
          };
      if (watts > 0 || (source == Source.ESTIMATE && isRated)) {
        return new Draw(source, watts, (isRated ? range : watts) / cores);
      }
    }
    return new Draw(Source.UNKNOWN, 0, 0);
  }

  private static double meterWatts(Path sensor) {
    // The attributes belong to the hwmon device or to its parent, depending on the kernel.
    return Stream.of(sensor, sensor.resolve("device"))
        .filter(at -> text(at, "name").equals("power_meter"))
        .mapToDouble(at -> units(at, "power1_average"))
        .max()
        .orElse(0);
  }

  private static double batteryWatts(Path supply) {
    if (!text(supply, "status").equals("Discharging") || text(supply, "scope").equals("Device")) {
      return 0;
    }
    double watts = units(supply, "power_now");
    return watts > 0 ? watts : units(supply, "current_now") * units(supply, "voltage_now");
  }

  private double packageWatts(Path zone, long nowNanos) {
    // Other zones repeat a package or a part of it.
    if (!String.valueOf(zone.getFileName()).startsWith("intel-rapl:")
        || !text(zone, "name").startsWith("package")) {
      return 0;
    }
    double joules = units(zone, "energy_uj");
    Energy last = joules == 0 ? null : lastEnergy.put(zone, new Energy(joules, nowNanos));
    if (last == null || last.atNanos() == nowNanos) {
      return 0;
    }
    double wrapped = joules < last.joules() ? units(zone, "max_energy_range_uj") : 0;
    return (joules + wrapped - last.joules()) * 1e9 / (nowNanos - last.atNanos());
  }

  private double sum(String deviceClass, ToDoubleFunction<Path> watts) {
    try (Stream<Path> devices = Files.list(classes.resolve(deviceClass))) {
      return devices.mapToDouble(watts).sum();
    } catch (IOException | UncheckedIOException e) {
      return 0;
    }
  }

  /** Reads the magnitude of an attribute that counts millionths; 0 if it is unreadable. */
  private static double units(Path device, String attribute) {
    String text = text(device, attribute);
    return text.matches("-?\\d{1,18}") ? Math.abs(Long.parseLong(text)) * MICRO : 0;
  }

  private static String text(Path device, String attribute) {
    try {
      return Files.readString(device.resolve(attribute)).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
