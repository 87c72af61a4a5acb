// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.executor.devices.DeviceChoice.Candidate;
import io.rhizome.node.executor.devices.DeviceChoice.Placement;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DeviceChoiceTest {
  private static final long GIB = 1L << 30;
  private static final List<Candidate> CARDS = List.of(card(0, 6, 0), card(1, 1, 0));

  /** A card of 8 GiB. */
  private static Candidate card(int number, long usedGib, long evictableGib) {
    Gpu gpu = new Gpu("GPU-1", "NVIDIA L4", 8 * GIB, usedGib * GIB, 0);
    return new Candidate(number, gpu, "", evictableGib * GIB);
  }

  private static Candidate other(int number, Gpu.Kind kind, String obstacle) {
    return new Candidate(
        number, new Gpu("", "", 64 * GIB, 0, -1, kind, Gpu.Access.NONE), obstacle, 0);
  }

  private static String auto(List<Candidate> gpus, long neededBytes, boolean spreads) {
    Placement placement = DeviceChoice.AUTO.place(gpus, neededBytes, spreads);
    return placement.device() + " " + placement.shortfall();
  }

  @Test
  void takesTheGpuWithTheMostFreeMemory() {
    assertThat(auto(CARDS, GIB, false)).isEqualTo("gpu:1 NONE");
  }

  @Test
  void takesADeviceOfOpenVinoOnlyIfItIsNamed() {
    Gpu npu =
        new Gpu("NPU", "", 64 * GIB, 0, -1, Gpu.Kind.INTEGRATED, Gpu.Access.ofOpenVino("NPU"));
    List<Candidate> all = List.of(new Candidate(0, npu, "", 0));

    assertThat(auto(all, GIB, false)).isEqualTo("cpu NONE");
    assertThat(DeviceChoice.parse("gpu:0").place(all, GIB, false).device()).hasToString("gpu:0");
  }

  @Test
  void evictsOnlyIfNoCardHasFreeRoom() {
    List<Candidate> cards = List.of(card(0, 7, 7), card(1, 4, 0));

    assertThat(auto(cards, 3 * GIB, true)).isEqualTo("gpu:1 NONE");
    assertThat(auto(cards, 4 * GIB, true)).isEqualTo("gpu:0 NONE");
  }

  @Test
  void takesTheCpuIfNoGpuHasRoomAndSaysSo() {
    assertThat(DeviceChoice.AUTO.place(CARDS, 7 * GIB, false))
        .isEqualTo(
            new Placement(
                Device.CPU,
                Shortfall.NO_ROOM,
                "it needs 7168 MiB, and only 6144 MiB of GPU memory are available to it"));
  }

  @Test
  void spreadsAModelOverTheCardsAndThenTheCpu() {
    assertThat(auto(CARDS, 6 * GIB + 1, true)).isEqualTo("gpu:0+gpu:1 NONE");
    assertThat(auto(CARDS, 7 * GIB + 1, true)).isEqualTo("gpu:0+gpu:1+cpu NO_ROOM");
    assertThat(auto(CARDS, 70 * GIB, true)).isEqualTo("cpu NO_ROOM");
  }

  @Test
  void prefersACardToAnIntegratedGpuAndThatToTheCpu() {
    List<Candidate> gpus = List.of(other(0, Gpu.Kind.INTEGRATED, ""), card(1, 1, 0));

    assertThat(auto(gpus, GIB, false)).isEqualTo("gpu:1 NONE");
    assertThat(auto(gpus, 9 * GIB, false)).isEqualTo("gpu:0 NONE");
  }

  @Test
  void takesASoftwareAdapterOnlyIfItIsChosen() {
    List<Candidate> gpus = List.of(other(0, Gpu.Kind.SOFTWARE, ""));

    assertThat(auto(gpus, 1, true)).isEqualTo("cpu NONE");
    assertThat(DeviceChoice.parse("gpu:0").place(gpus, 1, true).device()).isEqualTo(new Device(0));
  }

  @Test
  void takesTheCpuIfTheEngineCannotUseGpusAndSaysWhy() {
    assertThat(DeviceChoice.AUTO.place(List.of(other(0, Gpu.Kind.DISCRETE, "no CUDA")), 1, false))
        .isEqualTo(new Placement(Device.CPU, Shortfall.NOT_SET_UP, "no CUDA"));
  }

  @Test
  void saysNothingOfTheCpuOnAMachineWithoutGpus() {
    assertThat(DeviceChoice.AUTO.place(List.of(), 1, false)).isEqualTo(Placement.on(Device.CPU));
  }

  @Test
  void usesAnExplicitDeviceRegardlessOfFreeMemory() {
    assertThat(DeviceChoice.parse("gpu:0").place(CARDS, 9 * GIB, true).device())
        .isEqualTo(new Device(0));
    assertThat(DeviceChoice.parse("cpu").place(CARDS, 1, true).device()).isEqualTo(Device.CPU);
  }

  @Test
  void refusesAGpuThatCannotRunTheModel() {
    List<Candidate> withoutCuda = List.of(other(0, Gpu.Kind.DISCRETE, "no CUDA"));

    assertThatThrownBy(() -> DeviceChoice.parse("gpu:0").place(withoutCuda, 1, false))
        .hasMessage("no CUDA");
    assertThatThrownBy(() -> DeviceChoice.parse("gpu:2").place(CARDS, 1, false))
        .hasMessage("this machine has no gpu:2; its GPUs are gpu:0, gpu:1");
    assertThatThrownBy(() -> DeviceChoice.parse("gpu:0").place(List.of(), 1, false))
        .hasMessageContaining("shows no GPU");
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
