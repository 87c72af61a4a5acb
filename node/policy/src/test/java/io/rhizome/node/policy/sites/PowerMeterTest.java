// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.sites;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.policy.sites.PowerMeter.Draw;
import io.rhizome.node.policy.sites.PowerMeter.Source;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs the file names of Linux's /sys")
final class PowerMeterTest {
  private final Path classes;
  private final PowerMeter unrated;
  private final PowerMeter rated;

  PowerMeterTest(@TempDir Path classes) {
    this.classes = classes;
    unrated = new PowerMeter(classes, new NodeConfig.Power(0, 0), () -> 0.25);
    rated = new PowerMeter(classes, new NodeConfig.Power(20, 100), () -> 0.25);
  }

  @Test
  void estimatesWithoutASensorOnlyIfConfigured() {
    assertThat(unrated.read(0, 4)).isEqualTo(new Draw(Source.UNKNOWN, 0, 0));
    assertThat(rated.read(0, 4)).isEqualTo(new Draw(Source.ESTIMATE, 40, 20));
  }

  @Test
  void prefersTheMeterOfTheWholeMachine() throws IOException {
    write("hwmon/hwmon0", "name=amdgpu power1_average=9000000");
    write("hwmon/hwmon1/device", "name=power_meter power1_average=64000000");
    assertThat(rated.read(0, 4)).isEqualTo(new Draw(Source.METER, 64, 20));
  }

  @Test
  void readsOnlyADischargingBattery() throws IOException {
    write("power_supply/BAT0", "status=Charging power_now=50000000");
    write("power_supply/BAT1", "status=Discharging current_now=-2000000 voltage_now=8000000");
    assertThat(unrated.read(0, 4)).isEqualTo(new Draw(Source.BATTERY, 16, 4));
  }

  @Test
  void derivesPowerFromAnEnergyCounterThatWraps() throws IOException {
    write(
        "powercap/intel-rapl:0", "name=package-0 energy_uj=64000000 max_energy_range_uj=128000000");
    write("powercap/intel-rapl:0:0", "name=core energy_uj=1");
    assertThat(unrated.read(0, 4).source()).isEqualTo(Source.UNKNOWN);
    write("powercap/intel-rapl:0", "energy_uj=16000000");
    write("powercap/intel-rapl:0:0", "energy_uj=8000000");
    assertThat(unrated.read(2_000_000_000L, 4)).isEqualTo(new Draw(Source.CPU, 40, 10));
  }

  private void write(String device, String attributes) throws IOException {
    Path directory = Files.createDirectories(classes.resolve(device));
    for (String attribute : attributes.split(" ", -1)) {
      String[] parts = attribute.split("=", 2);
      Files.writeString(directory.resolve(parts[0]), parts[1] + "\n");
    }
  }
}
