// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.Set;

/**
 * A tenant's limits from policy. Immutable.
 *
 * @param rate requests per second and node; infinite if unlimited
 * @param concurrency concurrent requests per node
 * @param tokensPerMinute language model tokens per node; infinite if unlimited
 * @param jobs unfinished jobs per site
 * @param jobPriority the highest allowed job priority
 * @param anyModel whether every model is allowed
 * @param models the allowed models otherwise
 */
record TenantRules(
    double rate,
    int concurrency,
    double tokensPerMinute,
    int jobs,
    int jobPriority,
    boolean anyModel,
    Set<String> models) {
  TenantRules {
    models = Set.copyOf(models);
  }

  static TenantRules of(JsonNode spec) {
    Set<String> models = new HashSet<>();
    spec.path("models").forEach(model -> models.add(model.asText()));
    return new TenantRules(
        spec.path("rate").asDouble(Double.POSITIVE_INFINITY),
        spec.path("concurrency").asInt(Integer.MAX_VALUE),
        spec.path("tokensPerMinute").asDouble(Double.POSITIVE_INFINITY),
        spec.path("jobs").asInt(Integer.MAX_VALUE),
        spec.path("jobPriority").asInt(Integer.MAX_VALUE),
        spec.path("models").isMissingNode(),
        models);
  }

  boolean mayUse(String model) {
    return anyModel || models.contains(model);
  }

  /** Returns the burst size: one second's worth of requests, at least one. */
  double burst() {
    return rate == 0 ? 0 : Math.max(1, rate);
  }
}
