// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A device that runs models: {@code cpu}, or {@code gpu:N} as CUDA counts them.
 *
 * @param gpu the GPU's number, -1 for the CPU
 */
public record Device(int gpu) {
  /** All cores of this machine. */
  public static final Device CPU = new Device(-1);

  private static final Pattern GPU = Pattern.compile("gpu:(\\d{1,3})");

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
    return gpu >= 0;
  }

  @Override
  public String toString() {
    return isGpu() ? "gpu:" + gpu : "cpu";
  }
}
