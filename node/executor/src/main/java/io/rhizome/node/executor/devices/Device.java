// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The place where a model runs: {@code cpu}, or {@code gpu:N}. Only a GGUF model may be spread, as
 * in {@code gpu:0+gpu:1} or {@code gpu:0+cpu}.
 *
 * @param gpus the numbers of its GPUs; empty for the CPU
 * @param partlyOnCpu true if the GPUs hold only a part of the model
 */
public record Device(List<Integer> gpus, boolean partlyOnCpu) {
  /** All cores of this machine. */
  public static final Device CPU = new Device(List.of(), false);

  private static final Pattern GPU = Pattern.compile("gpu:(\\d{1,3})");

  public Device {
    gpus = List.copyOf(gpus);
  }

  /** One GPU. */
  public Device(int gpu) {
    this(List.of(gpu), false);
  }

  /** Reads {@code cpu} or {@code gpu:N}; {@link IllegalArgumentException} for anything else. */
  public static Device parse(String text) {
    Matcher matcher = GPU.matcher(text);
    if (matcher.matches()) {
      return new Device(Integer.parseInt(matcher.group(1)));
    }
    if (text.equals("cpu")) {
      return CPU;
    }
    throw new IllegalArgumentException(
        "unknown device '" + text + "': expected auto, cpu or gpu:0");
  }

  public boolean isGpu() {
    return !gpus.isEmpty();
  }

  /** Returns the number of the first GPU, or -1 for the CPU. */
  public int gpu() {
    return isGpu() ? gpus.get(0) : -1;
  }

  /** Returns whether a model here takes main memory only, on a machine with these GPUs. */
  public boolean usesMainMemory(List<Gpu> all) {
    return gpus.stream().allMatch(gpu -> gpu < all.size() && all.get(gpu).sharesMemory());
  }

  @Override
  public String toString() {
    if (!isGpu()) {
      return "cpu";
    }
    return gpus.stream()
        .map(gpu -> "gpu:" + gpu)
        .collect(Collectors.joining("+", "", partlyOnCpu ? "+cpu" : ""));
  }
}
