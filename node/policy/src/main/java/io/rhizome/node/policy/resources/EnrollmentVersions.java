// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.policy.Resource;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A summary of the versions in which operators have written enrollments. With it, a leaf refuses a
 * far node's earlier enrollment, although it does not hold the present one. Immutable.
 *
 * <p>Example: an operator changes the rights of 100 nodes in the versions 1 to 100. The summary
 * names the nodes of 85 to 100, and its floor is 84. The node of version 90 needs a witness that
 * has seen version 90, and every node that is not named needs one that has seen version 84.
 *
 * @param newest the versions of the newest such enrollments, by the short name of their node
 * @param floor the newest version of all others; 0 if there are none
 */
public record EnrollmentVersions(SortedMap<String, Long> newest, long floor) {
  public static final EnrollmentVersions NONE = new EnrollmentVersions(new TreeMap<>(), 0);

  /** A change of this many nodes leaves the witnessed enrollments of all others valid. */
  private static final int MAX_NAMED = 16;

  public EnrollmentVersions {
    newest = Collections.unmodifiableSortedMap(new TreeMap<>(newest));
  }

  /** Summarizes the enrollments that operators have written. */
  public static EnrollmentVersions of(Collection<Resource> enrollments) {
    List<Resource> sorted =
        enrollments.stream()
            .sorted(Comparator.comparingLong(Resource::version).reversed())
            .toList();
    long floor = sorted.size() > MAX_NAMED ? sorted.get(MAX_NAMED).version() : 0;
    SortedMap<String, Long> newest = new TreeMap<>();
    for (Resource enrollment : sorted) {
      if (enrollment.version() > floor) {
        newest.putIfAbsent(NodeId.parse(enrollment.key().name()).shortName(), enrollment.version());
      }
    }
    return new EnrollmentVersions(newest, floor);
  }

  /** Returns whether a node's enrollment may have changed since a version of policy. */
  public boolean mayHaveChanged(NodeId node, long since) {
    return since < newest.getOrDefault(node.shortName(), floor);
  }

  static EnrollmentVersions readFrom(JsonNode summary) {
    SortedMap<String, Long> newest = new TreeMap<>();
    summary.path("amended").forEachEntry((node, version) -> newest.put(node, version.asLong()));
    return new EnrollmentVersions(newest, summary.path("amendedFloor").asLong());
  }

  void writeTo(ObjectNode summary) {
    if (!equals(NONE)) {
      newest.forEach(summary.putObject("amended")::put);
      summary.put("amendedFloor", floor);
    }
  }
}
