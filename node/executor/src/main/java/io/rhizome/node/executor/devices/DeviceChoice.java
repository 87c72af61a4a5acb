// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The device that a user chose for a model: {@code auto}, {@code cpu} or {@code gpu:N}.
 *
 * <p>{@code auto} takes the first of these that is possible:
 *
 * <ol>
 *   <li>the card with the most free memory, if the model fits there;
 *   <li>a card on which it fits after idle models have left;
 *   <li>all cards together, and the CPU for any rest, if the model's engine can spread it;
 *   <li>an integrated GPU;
 *   <li>the CPU.
 * </ol>
 *
 * @param device null for {@code auto}
 */
public record DeviceChoice(@Nullable Device device) {
  public static final DeviceChoice AUTO = new DeviceChoice(null);

  /**
   * The memory of each card that stays free for running requests, and for the driver's code and
   * state. llama.cpp keeps as much free, and moves layers to the CPU for it.
   */
  public static final long RESERVE_BYTES = 1L << 30;

  /** Cards that hold less than a tenth of a model do not make it faster. */
  private static final int MIN_SHARE_DIVISOR = 10;

  /** Parses a choice. Throws {@link IllegalArgumentException} with the valid forms. */
  public static DeviceChoice parse(String text) {
    return text.equals("auto") ? AUTO : new DeviceChoice(Device.parse(text));
  }

  /** The reason why {@code auto} leaves a model on the CPU, wholly or in part, beside a GPU. */
  public enum Shortfall {
    NONE,
    /** Other models or programs have the memory, or the cards are too small. */
    NO_ROOM,
    /** The model's engine lacks the libraries for these GPUs. */
    NOT_SET_UP,
    /** The driver fails, or the model failed its trial on the GPU. */
    FAILED
  }

  /**
   * The device that a model runs on.
   *
   * @param reason the details of the shortfall; empty if there is none
   */
  public record Placement(Device device, Shortfall shortfall, String reason) {
    public static Placement on(Device device) {
      return new Placement(device, Shortfall.NONE, "");
    }
  }

  /**
   * A GPU, as one model sees it.
   *
   * @param obstacle the reason why the model cannot use it; empty if it can
   * @param evictableBytes the memory that idle models would give up
   */
  public record Candidate(int number, Gpu gpu, String obstacle, long evictableBytes) {
    private long freeBytes() {
      return Math.max(0, gpu.freeBytes() - RESERVE_BYTES);
    }

    private long roomBytes() {
      long most = Math.min(gpu.totalBytes(), gpu.freeBytes() + evictableBytes);
      return Math.max(0, most - RESERVE_BYTES);
    }
  }

  /**
   * Decides where a model runs. Pure.
   *
   * @param gpus the GPUs of this machine, in the order of their numbers
   * @param neededBytes the memory that the model takes
   * @param spreads true if the model's engine can spread it over several devices
   * @throws IllegalArgumentException if the chosen GPU cannot run the model
   */
  public Placement place(List<Candidate> gpus, long neededBytes, boolean spreads) {
    if (device == null) {
      return placeFreely(gpus, neededBytes, spreads);
    }
    if (device.gpu() >= gpus.size()) {
      throw new IllegalArgumentException(
          gpus.isEmpty()
              ? "this machine shows no GPU; `rhizome gpu check` on it says what is missing"
              : "this machine has no %s; its GPUs are %s"
                  .formatted(
                      device,
                      gpus.stream()
                          .map(gpu -> new Device(gpu.number()).toString())
                          .collect(Collectors.joining(", "))));
    }
    if (device.isGpu() && !gpus.get(device.gpu()).obstacle().isEmpty()) {
      throw new IllegalArgumentException(gpus.get(device.gpu()).obstacle());
    }
    return Placement.on(device);
  }

  private static Placement placeFreely(List<Candidate> all, long neededBytes, boolean spreads) {
    List<Candidate> real = all.stream().filter(each -> each.gpu().isAutomatic()).toList();
    List<Candidate> usable = real.stream().filter(each -> each.obstacle().isEmpty()).toList();
    if (usable.isEmpty()) {
      return real.isEmpty()
          ? Placement.on(Device.CPU)
          : new Placement(Device.CPU, Shortfall.NOT_SET_UP, real.get(0).obstacle());
    }
    List<Candidate> cards = usable.stream().filter(each -> !each.gpu().sharesMemory()).toList();
    long mostBytes = cards.stream().mapToLong(Candidate::roomBytes).max().orElse(0);
    return roomiest(cards, Candidate::freeBytes, neededBytes)
        .or(() -> roomiest(cards, Candidate::roomBytes, neededBytes))
        .or(() -> spreads ? spread(cards, neededBytes) : Optional.empty())
        .or(() ->
            usable.stream()
                .filter(each -> each.gpu().sharesMemory())
                .findFirst()
                .map(each -> Placement.on(new Device(each.number()))))
        .orElseGet(() -> noRoom(Device.CPU, neededBytes, mostBytes));
  }

  private static Optional<Placement> roomiest(
      List<Candidate> cards, ToLongFunction<Candidate> bytes, long neededBytes) {
    return cards.stream()
        .filter(card -> bytes.applyAsLong(card) >= neededBytes)
        .max(Comparator.comparingLong(bytes))
        .map(card -> Placement.on(new Device(card.number())));
  }

  private static Optional<Placement> spread(List<Candidate> cards, long neededBytes) {
    List<Integer> numbers =
        cards.stream().filter(card -> card.roomBytes() > 0).map(Candidate::number).toList();
    long roomBytes = cards.stream().mapToLong(Candidate::roomBytes).sum();
    if (roomBytes <= neededBytes / MIN_SHARE_DIVISOR) {
      return Optional.empty();
    }
    return Optional.of(
        roomBytes >= neededBytes
            ? Placement.on(new Device(numbers, false))
            : noRoom(new Device(numbers, true), neededBytes, roomBytes));
  }

  private static Placement noRoom(Device device, long neededBytes, long roomBytes) {
    return new Placement(
        device,
        Shortfall.NO_ROOM,
        "it needs %d MiB, and only %d MiB of GPU memory are available to it"
            .formatted(neededBytes >> 20, roomBytes >> 20));
  }

  @Override
  public String toString() {
    return device == null ? "auto" : device.toString();
  }
}
