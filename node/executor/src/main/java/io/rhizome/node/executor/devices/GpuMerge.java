// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Joins the lists of drivers and runtimes into one list with an entry for each GPU. Pure.
 *
 * <p>Runtimes name no PCI address. So a runtime's GPU is matched by its vendor, then by its name,
 * kind and memory size, and at last by its order.
 */
final class GpuMerge {
  private GpuMerge() {}

  /**
   * Merges the lists. The GPUs of drivers keep their order, so that CUDA's numbers hold.
   *
   * @param onlyListedNvidia true if the user has limited NVIDIA's cards, which only CUDA obeys
   */
  static List<Gpu> merge(List<Gpu> ofDrivers, List<Gpu> ofRuntimes, boolean onlyListedNvidia) {
    List<Gpu> gpus = new ArrayList<>(ofDrivers);
    Set<String> taken = new HashSet<>();
    for (Gpu listed : ofRuntimes.stream().filter(gpu -> !gpu.isOfOpenVino()).toList()) {
      // One build of llama.cpp may list a card twice, as CUDA0 and as Vulkan0.
      String api = listed.access().llamaDevice().replaceAll("\\d+$", "") + ":";
      Optional<Integer> match =
          IntStream.range(0, gpus.size())
              .boxed()
              .filter(i -> !taken.contains(api + i) && mayBeSame(gpus.get(i), listed))
              .min(Comparator.comparing(gpus::get, likeness(listed)));
      if (match.isPresent()) {
        gpus.set(match.get(), combine(gpus.get(match.get()), listed));
        taken.add(api + match.get());
      } else if (!onlyListedNvidia || listed.vendor() != Vendor.NVIDIA) {
        taken.add(api + gpus.size());
        gpus.add(listed);
      }
    }
    // OpenVINO's entries stay apart, so that a device's number also chooses the runtime.
    return Stream.concat(
            keepOneWebGpuAdapter(gpus).stream(), ofRuntimes.stream().filter(Gpu::isOfOpenVino))
        .toList();
  }

  private static boolean mayBeSame(Gpu known, Gpu listed) {
    return known.vendor() == listed.vendor()
        && (known.kind() == Kind.SOFTWARE) == (listed.kind() == Kind.SOFTWARE);
  }

  private static Comparator<Gpu> likeness(Gpu listed) {
    return Comparator.comparing((Gpu known) -> !known.name().equals(listed.name()))
        .thenComparing(known -> known.kind() != listed.kind())
        .thenComparingLong(known -> Math.abs(known.totalBytes() - listed.totalBytes()));
  }

  private static Gpu combine(Gpu known, Gpu listed) {
    Gpu memory = known.totalBytes() > 0 ? known : listed;
    boolean named =
        known.name().equals(known.vendor().genericName())
            && !listed.name().equals(listed.vendor().genericName());
    return new Gpu(
        known.uuid(),
        named ? listed.name() : known.name(),
        memory.totalBytes(),
        memory.usedBytes(),
        known.busyPercent(),
        known.kind(),
        known.access().or(listed.access()));
  }

  /** The WebGPU provider lists all GPUs, but always computes on the first of the fastest kind. */
  private static List<Gpu> keepOneWebGpuAdapter(List<Gpu> gpus) {
    int adapter =
        IntStream.range(0, gpus.size())
            .boxed()
            .filter(i -> gpus.get(i).access().webGpu())
            .min(Comparator.comparing(i -> gpus.get(i).kind()))
            .orElse(-1);
    List<Gpu> result = new ArrayList<>();
    for (Gpu gpu : gpus) {
      Access access = gpu.access();
      result.add(
          gpu.with(new Access(access.cuda(), result.size() == adapter, access.llamaDevice())));
    }
    return result;
  }
}
