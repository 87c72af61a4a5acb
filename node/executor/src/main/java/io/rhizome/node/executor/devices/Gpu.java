// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

/**
 * A snapshot of a GPU.
 *
 * @param uuid an id that is stable across restarts: NVIDIA's, or else the PCI address or a
 *     runtime's name
 * @param name the product name
 * @param totalBytes the memory size; that of main memory if the GPU shares it
 * @param usedBytes the memory used by all processes and the driver
 * @param busyPercent the utilisation over the last second; -1 if unknown
 */
public record Gpu(
    String uuid,
    String name,
    long totalBytes,
    long usedBytes,
    int busyPercent,
    Kind kind,
    Access access) {

  /** The kinds of GPU, the fastest first. */
  public enum Kind {
    /** A card with memory of its own. */
    DISCRETE,
    /** A GPU that uses main memory, such as that of a Jetson, a Mac or most laptops. */
    INTEGRATED,
    /** A driver that computes on the CPU. It serves tests, and {@code auto} never chooses it. */
    SOFTWARE
  }

  /**
   * The ways in which runtimes reach a GPU.
   *
   * @param cuda true if CUDA has the GPU, under the same number as the node
   * @param webGpu true if ONNX Runtime's WebGPU provider runs on it
   * @param llamaDevice llama.cpp's name for it, such as {@code Vulkan0}; empty if it has none
   * @param openVinoDevice OpenVINO's name for it, such as {@code NPU}; empty if it has none
   */
  public record Access(boolean cuda, boolean webGpu, String llamaDevice, String openVinoDevice) {
    public static final Access NONE = new Access(false, false, "");
    public static final Access CUDA = new Access(true, false, "");
    public static final Access WEBGPU = new Access(false, true, "");

    public Access(boolean cuda, boolean webGpu, String llamaDevice) {
      this(cuda, webGpu, llamaDevice, "");
    }

    public static Access ofOpenVino(String device) {
      return new Access(false, false, "", device);
    }

    Access or(Access other) {
      return new Access(
          cuda || other.cuda,
          webGpu || other.webGpu,
          llamaDevice.isEmpty() ? other.llamaDevice : llamaDevice);
    }
  }

  /** A card that no runtime is known to reach. */
  public Gpu(String uuid, String name, long totalBytes, long usedBytes, int busyPercent) {
    this(uuid, name, totalBytes, usedBytes, busyPercent, Kind.DISCRETE, Access.NONE);
  }

  public long freeBytes() {
    return Math.max(0, totalBytes - usedBytes);
  }

  /** Returns whether its models count against main memory. */
  public boolean sharesMemory() {
    return kind != Kind.DISCRETE;
  }

  /** Returns whether OpenVINO lists it. Such an entry stands beside other runtimes' of that GPU. */
  public boolean isOfOpenVino() {
    return !access.openVinoDevice().isEmpty();
  }

  /**
   * Returns whether {@code auto} may choose it. OpenVINO's devices have not run on real hardware.
   */
  public boolean isAutomatic() {
    return kind != Kind.SOFTWARE && !isOfOpenVino();
  }

  public Vendor vendor() {
    return access.cuda() || access.llamaDevice().startsWith("CUDA")
        ? Vendor.NVIDIA
        : Vendor.ofName(name);
  }

  Gpu with(Access other) {
    return new Gpu(uuid, name, totalBytes, usedBytes, busyPercent, kind, other);
  }
}
