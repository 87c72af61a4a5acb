// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.scheduler.rollout.CanaryAnalysis;
import io.rhizome.scheduler.rollout.RolloutPlan;
import io.rhizome.text.Durations;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A parsed {@code Rollout} resource.
 *
 * @param spec the document's spec, as canonical JSON
 * @param comparison null if answers are not compared
 */
record RolloutDocument(
    Id id, String spec, RolloutPlan plan, @Nullable ResponseComparison comparison) {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  /**
   * Identifies one revision of a document. The time tells apart revisions that a recovery reused.
   */
  record Id(String model, long revision, long stampMillis) {
    static Id of(Resource resource) {
      return new Id(resource.key().name(), resource.version(), resource.stampMillis());
    }

    static Id of(RolloutState state) {
      return new Id(state.getModel(), state.getRevision(), state.getStampMillis());
    }
  }

  /** Parses a resource. An exception means that another release wrote it. */
  static RolloutDocument parse(Resource resource, PolicySnapshot policy)
      throws PolicyException, JsonProcessingException {
    new ResourceRules().check(Change.put(resource.key(), resource.body(), Change.ANY));
    JsonNode spec = JSON.readTree(resource.body());
    WaveSites waves = WaveSites.of(resource, policy);
    CanaryAnalysis analysis =
        new CanaryAnalysis(
            nanos(spec.path("duration").asText("5m")),
            spec.path("minRequests").asInt(100),
            spec.path("maxErrorIncrease").asDouble(1) / 100,
            spec.path("maxLatencyRatio").asDouble(1.5),
            spec.at("/compare/maxDisagreement").asDouble(100 * CanaryAnalysis.MAX_DISAGREEMENT)
                / 100);
    RolloutPlan plan =
        new RolloutPlan(
            spec.path("from").asLong(),
            spec.path("to").asLong(),
            waves.waves(),
            spec.path("percent").asInt(20),
            nanos(spec.path("skipAfter").asText("30m")),
            analysis,
            spec.path("approval").asText().equals("manual")
                ? spec.path("approvedWave").asInt(1)
                : Integer.MAX_VALUE,
            waves.selected());
    return new RolloutDocument(
        Id.of(resource),
        resource.body(),
        plan,
        spec.has("compare") ? comparison(spec.path("compare")) : null);
  }

  private static ResponseComparison comparison(JsonNode compare) {
    return new ResponseComparison(
        ResponseComparison.By.valueOf(compare.path("by").asText("auto").toUpperCase(Locale.ROOT)),
        compare.path("percent").asInt(20),
        compare.path("minCosine").asDouble(0.98));
  }

  private static long nanos(String duration) {
    return TimeUnit.NANOSECONDS.convert(Durations.parse(duration).orElseThrow());
  }
}
