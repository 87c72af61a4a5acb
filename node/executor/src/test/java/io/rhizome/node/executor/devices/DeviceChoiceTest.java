// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeviceChoiceTest {
  private static final long GIB = 1L << 30;
  private static final List<Gpu> GPUS = List.of(gpu(8 * GIB, 6 * GIB), gpu(8 * GIB, GIB));

  private static Gpu gpu(long total, long used) {
    return new Gpu("GPU-1", "NVIDIA L4", total, used, 0);
  }

  @Test
  void takesTheGpuWithTheMostFreeMemory() {
    assertThat(DeviceChoice.AUTO.place(GPUS, "", GIB)).isEqualTo(new Placement(new Device(1), ""));
  }

  @Test
  void takesTheCpuIfNoGpuHasRoomAndSaysSo() {
    Placement placement = DeviceChoice.AUTO.place(GPUS, "", 7 * GIB + 1);

    assertThat(placement.device()).isEqualTo(Device.CPU);
    assertThat(placement.reason())
        .isEqualTo("it needs 7168 MiB, and no GPU has more than 7168 MiB free");
  }

  @Test
  void takesTheCpuIfTheEngineCannotUseGpusAndSaysWhy() {
    assertThat(DeviceChoice.AUTO.place(GPUS, "no CUDA", 1))
        .isEqualTo(new Placement(Device.CPU, "no CUDA"));
  }

  @Test
  void saysNothingOfTheCpuOnAMachineWithoutGpus() {
    assertThat(DeviceChoice.AUTO.place(List.of(), "no CUDA", 1))
        .isEqualTo(new Placement(Device.CPU, ""));
  }

  @Test
  void usesAnExplicitDeviceRegardlessOfFreeMemory() {
    assertThat(DeviceChoice.parse("gpu:0").place(GPUS, "", 9 * GIB).device())
        .isEqualTo(new Device(0));
    assertThat(DeviceChoice.parse("cpu").place(GPUS, "", 1).device()).isEqualTo(Device.CPU);
  }

  @Test
  void refusesAGpuThatCannotRunTheModel() {
    assertThatThrownBy(() -> DeviceChoice.parse("gpu:0").place(GPUS, "no CUDA", 1))
        .hasMessage("no CUDA");
    assertThatThrownBy(() -> DeviceChoice.parse("gpu:2").place(GPUS, "", 1))
        .hasMessage("this machine has no gpu:2; its GPUs are gpu:0, gpu:1");
    assertThatThrownBy(() -> DeviceChoice.parse("gpu:0").place(List.of(), "", 1))
        .hasMessageContaining("shows no NVIDIA GPU");
  }

  @ParameterizedTest
  @ValueSource(strings = {"auto", "cpu", "gpu:0", "gpu:12"})
  void aChoiceRoundTripsThroughItsText(String text) {
    assertThat(DeviceChoice.parse(text)).hasToString(text);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "gpu", "gpu:", "gpu:-1", "gpu:1234", "CPU", "cuda:0"})
  void rejectsUnknownDevices(String text) {
    assertThatThrownBy(() -> DeviceChoice.parse(text))
        .hasMessage("unknown device '" + text + "': expected auto, cpu or gpu:0");
  }
}
