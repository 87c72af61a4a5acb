// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.loading;

import io.rhizome.gossip.Residency;
import io.rhizome.node.executor.devices.DeviceChoice.Shortfall;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The label in which a node names the versions that it runs at a disadvantage, so that no rollout
 * blames them for it. Such a version fell back to the CPU, and another version of its model did
 * not. The only version on a node counts if the GPU failed or is full. Pure.
 */
public final class SlowedVersions {
  public static final String LABEL = "cpu-fallbacks";

  /** All labels of a node share one gossip record. */
  private static final int MAX_VERSIONS = 16;

  private static final int DIGEST_CHARACTERS = 6;

  private SlowedVersions() {}

  /** Returns the label's value: the beginnings of the manifests' digests, or "" for none. */
  public static String encode(List<GpuFallback> fallbacks, List<Residency> held) {
    List<String> whollyOnCpu =
        fallbacks.stream()
            .filter(each -> !each.placement().device().isGpu())
            .map(each -> each.model().id().toString())
            .toList();
    return fallbacks.stream()
        .filter(each -> isSlowed(each, held, whollyOnCpu))
        .limit(MAX_VERSIONS)
        .map(each -> each.model().id().toString().substring(0, DIGEST_CHARACTERS))
        .collect(Collectors.joining(","));
  }

  private static boolean isSlowed(
      GpuFallback fallback, List<Residency> held, List<String> whollyOnCpu) {
    List<String> otherVersions =
        held.stream()
            .filter(each -> each.state().isServed())
            .filter(each -> each.model().equals(fallback.model().manifest().name()))
            .filter(each -> each.version() != fallback.model().manifest().version())
            .map(Residency::manifest)
            .toList();
    return otherVersions.isEmpty()
        ? fallback.placement().shortfall() != Shortfall.NOT_SET_UP
        : !whollyOnCpu.containsAll(otherVersions);
  }

  /** Returns whether a node's labels name one of its copies. */
  public static boolean contains(Map<String, String> labels, Residency copy) {
    String value = labels.get(LABEL);
    return value != null && value.contains(copy.manifest().substring(0, DIGEST_CHARACTERS));
  }
}
