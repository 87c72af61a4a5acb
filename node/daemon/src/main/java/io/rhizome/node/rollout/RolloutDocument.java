// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.rollout;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.resources.ResourceRules;
import io.rhizome.scheduler.rollout.CanaryAnalysis;
import io.rhizome.scheduler.rollout.RolloutPlan;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import io.rhizome.text.Durations;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A parsed {@code Rollout} resource.
 *
 * @param initial the state to begin in, which has a verdict if the operator gave one
 */
record RolloutDocument(Id id, RolloutPlan plan, RolloutProgress initial) {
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
  static RolloutDocument parse(Resource resource) throws PolicyException, JsonProcessingException {
    new ResourceRules().check(Change.put(resource.key(), resource.body(), Change.ANY));
    JsonNode spec = JSON.readTree(resource.body());
    List<List<String>> waves = new ArrayList<>();
    for (JsonNode wave : spec.path("waves")) {
      List<String> sites = new ArrayList<>();
      wave.path("sites").forEach(site -> sites.add(site.asText()));
      waves.add(sites);
    }
    CanaryAnalysis analysis =
        new CanaryAnalysis(
            nanos(spec.path("duration").asText("5m")),
            spec.path("minRequests").asInt(100),
            spec.path("maxErrorIncrease").asDouble(1) / 100,
            spec.path("maxLatencyRatio").asDouble(1.5));
    RolloutPlan plan =
        new RolloutPlan(
            spec.path("from").asLong(),
            spec.path("to").asLong(),
            waves,
            spec.path("percent").asInt(20),
            nanos(spec.path("skipAfter").asText("30m")),
            analysis);
    String verdict = spec.path("verdict").asText();
    return new RolloutDocument(
        Id.of(resource),
        plan,
        verdict.isEmpty()
            ? RolloutProgress.START
            : RolloutProgress.START.end(
                verdict.equals("complete") ? Phase.COMPLETED : Phase.REVERTED,
                "an operator set spec.verdict"));
  }

  private static long nanos(String duration) {
    return TimeUnit.NANOSECONDS.convert(Durations.parse(duration).orElseThrow());
  }
}
