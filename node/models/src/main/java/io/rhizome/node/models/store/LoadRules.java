// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.store;

import io.rhizome.node.executor.devices.DeviceChoice;
import io.rhizome.store.Manifest;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The requirements of placement policy for loading one model on this node.
 *
 * @param evictable false if the model must stay in memory
 * @param device null for the configured device
 * @param parameters the engine parameters that replace those of the manifest
 */
public record LoadRules(
    boolean evictable, @Nullable DeviceChoice device, Map<String, String> parameters) {
  /** The rules for a model without a Placement. */
  public static final LoadRules NONE = new LoadRules(true, null, Map.of());

  /** The manifest as the engine is to see it. */
  public Manifest applyTo(Manifest signed) {
    if (parameters.isEmpty()) {
      return signed;
    }
    SortedMap<String, String> merged = new TreeMap<>(signed.parameters());
    merged.putAll(parameters);
    return new Manifest(
        signed.name(),
        signed.version(),
        signed.engine(),
        signed.files(),
        signed.inputs(),
        signed.outputs(),
        merged,
        signed.preprocess(),
        signed.postprocess(),
        signed.task());
  }
}
