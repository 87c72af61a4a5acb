// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import static io.rhizome.node.policy.resources.SemanticChecks.fault;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.Schemas.Fault;
import io.rhizome.node.policy.resources.Shape.Point;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The field {@code objects} of a {@code Pipeline}, with its defaults.
 *
 * @param zones has {@link #WHOLE_FRAME} if the document names no zone and no line
 * @param minSize the least width or height of a box, as a fraction of the frame's
 * @param sureScore the least score of a box that begins an object
 */
public record ObjectSpec(
    SortedMap<String, Shape> zones,
    SortedMap<String, Shape> lines,
    SortedMap<String, Shape> masks,
    double minSize,
    double sureScore) {

  /** The name of the zone of a pipeline that has no other zone and no line. */
  public static final String WHOLE_FRAME = "frame";

  private static final double USUAL_SURE_SCORE = 0.5;

  /** Reads the spec of a pipeline that fits its schema and has {@code objects}. */
  public static ObjectSpec read(JsonNode pipeline) {
    JsonNode objects = pipeline.path("objects");
    SortedMap<String, Shape> zones = shapes(objects.path("zones"));
    SortedMap<String, Shape> lines = shapes(objects.path("lines"));
    if (zones.isEmpty() && lines.isEmpty()) {
      zones.put(
          WHOLE_FRAME,
          new Shape(List.of(new Point(0, 0), new Point(1, 0), new Point(1, 1), new Point(0, 1))));
    }
    return new ObjectSpec(
        Collections.unmodifiableSortedMap(zones),
        Collections.unmodifiableSortedMap(lines),
        Collections.unmodifiableSortedMap(shapes(objects.path("masks"))),
        objects.path("minSize").asDouble(),
        pipeline.at("/steps/0/keep/scoreAtLeast").asDouble(USUAL_SURE_SCORE));
  }

  private static SortedMap<String, Shape> shapes(JsonNode byName) {
    SortedMap<String, Shape> shapes = new TreeMap<>();
    byName.forEachEntry((name, points) ->
        shapes.put(
            name,
            new Shape(
                points
                    .valueStream()
                    .map(pair -> new Point(pair.path(0).asDouble(), pair.path(1).asDouble()))
                    .toList())));
    return shapes;
  }

  public boolean isMasked(Point point) {
    return masks.values().stream().anyMatch(mask -> mask.contains(point));
  }

  /** Returns the first fault that the schema cannot express, in a pipeline with objects. */
  static Optional<Fault> check(JsonNode pipeline) {
    if (pipeline.path("source").has("mqtt")) {
      return fault("/spec/objects", "needs a camera or a video as spec.source, not mqtt");
    }
    for (int i = 0; i < pipeline.path("sinks").size(); i++) {
      if (pipeline.path("sinks").path(i).path("changes").asBoolean()) {
        return fault(
            "/spec/sinks/" + i + "/changes",
            "with spec.objects, each sink gets only events; remove it");
      }
    }
    return checkShapes(pipeline, "zones")
        .or(() -> checkShapes(pipeline, "lines"))
        .or(() -> checkShapes(pipeline, "masks"));
  }

  private static Optional<Fault> checkShapes(JsonNode pipeline, String field) {
    String parent = "/spec/objects/" + field;
    for (Map.Entry<String, Shape> named : shapes(pipeline.path("objects").path(field)).entrySet()) {
      if (!named.getKey().matches("[a-z0-9][a-z0-9-]{0,62}")) {
        return fault(
            parent,
            "'%s' is not a name of lower-case letters, digits and '-', 63 at most"
                .formatted(named.getKey()));
      }
      String at = parent + "/" + named.getKey();
      List<Point> points = named.getValue().points();
      for (Point point : points) {
        if (Math.min(point.x(), point.y()) < 0 || Math.max(point.x(), point.y()) > 1) {
          return fault(
              at,
              "[%s, %s] is outside the frame; give fractions from 0 to 1, not pixels"
                  .formatted(point.x(), point.y()));
        }
      }
      if (field.equals("lines") && points.get(0).distanceTo(points.get(1)) == 0) {
        return fault(at, "both ends are the same point; move one");
      }
      if (!field.equals("lines") && named.getValue().isFlat()) {
        return fault(at, "its corners lie on one line, so nothing is inside; move one");
      }
    }
    return Optional.empty();
  }
}
