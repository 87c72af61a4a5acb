// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The body of {@link PolicySnapshot#FLEET}. It has what a leaf would otherwise derive from the
 * enrollments of other leaves. Its size depends on the documents, and not on the fleet.
 *
 * @param sites a few leaves of each {@code Site} pattern, so that the leaf finds the same leaves
 * @param waveEnds for each rollout or upgrade by shares or patterns, the last site that each wave
 *     selects, or an empty text
 * @param amendments tells which learned enrollments may be outdated
 */
public record FleetSummary(
    List<String> sites, SortedMap<String, List<String>> waveEnds, EnrollmentVersions amendments) {
  /** The least number of sites that form a fleet. Fewer cost each other little. */
  public static final int MIN_LEAVES = 4;

  private static final FleetSummary NONE =
      new FleetSummary(List.of(), new TreeMap<>(), EnrollmentVersions.NONE);

  /** Reads the summary of an excerpt. Other policies have an empty one. */
  public static FleetSummary in(PolicySnapshot policy) {
    Resource mark = policy.resources().get(PolicySnapshot.FLEET);
    if (mark == null) {
      return NONE;
    }
    JsonNode json = CanonicalJson.read(mark.body());
    SortedMap<String, List<String>> waveEnds = new TreeMap<>();
    json.path("waveEnds").forEachEntry((model, ends) -> waveEnds.put(model, texts(ends)));
    return new FleetSummary(texts(json.path("sites")), waveEnds, EnrollmentVersions.readFrom(json));
  }

  private static List<String> texts(JsonNode list) {
    return list.valueStream().map(JsonNode::asText).toList();
  }

  public String text() {
    ObjectNode body = JsonNodeFactory.instance.objectNode();
    sites.forEach(body.putArray("sites")::add);
    ObjectNode waves = body.putObject("waveEnds");
    waveEnds.forEach((model, ends) -> ends.forEach(waves.putArray(model)::add));
    amendments.writeTo(body);
    return body.toString();
  }
}
