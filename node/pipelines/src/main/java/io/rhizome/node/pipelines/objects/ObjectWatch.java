// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.executor.image.YuvImage;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.steps.Finding;
import io.rhizome.node.policy.resources.ObjectSpec;
import io.rhizome.node.policy.resources.PipelineSpec;
import io.rhizome.node.policy.resources.Shape;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Connects the {@link Scene} of one run to its frames and findings, and writes its events as JSON.
 * The run's thread calls all methods but {@link #lacksBoxes}.
 */
public final class ObjectWatch {
  /** A box that overlaps one of the frame before this much has not moved. */
  private static final double OVERLAP_AT_REST = 0.85;

  private final PipelineSpec pipeline;
  private final ObjectSpec spec;
  private final Scene scene;
  private final StillFrames still;
  private final @Nullable BestSnapshots snapshots;
  private List<Detection> previous = List.of();
  private volatile boolean lacksBoxes;

  /**
   * An event as sinks and alerts get it.
   *
   * @param fields the fields of its JSON, which replace or follow those of its frame
   * @param snapshot null if no sink wants one, or only an earlier owner saw the object
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  public record Event(ObjectNode fields, PipelineSighting sighting, byte @Nullable [] snapshot) {}

  /** Watches a pipeline that has objects, from the notes of an earlier run, which may be empty. */
  public ObjectWatch(PipelineSpec pipeline, SceneNotes notes) {
    this.pipeline = pipeline;
    spec = Objects.requireNonNull(pipeline.objects());
    scene = new Scene(spec, notes);
    still = new StillFrames(spec::isMasked);
    snapshots =
        pipeline.sinks().stream().anyMatch(PipelineSpec.Sink::snapshot)
            ? new BestSnapshots()
            : null;
  }

  /** The test for frames that need not run, which learns from this watch. */
  public StillFrames stillFrames() {
    return still;
  }

  /**
   * Takes the findings of a frame. Blocks while it draws snapshots.
   *
   * @param repeated true if the findings are those of an earlier frame, which looked the same
   */
  public List<Event> observe(
      String frameId, Frame frame, List<Finding> findings, boolean repeated) {
    List<ObjectEvent> happened =
        repeated ? scene.onUnchanged(frame.streamMillis()) : onFindings(frameId, frame, findings);
    still.setSkipping(scene.isSettled());
    List<Event> events =
        happened.stream().map(event -> describe(event, frame.image(), findings)).toList();
    if (snapshots != null) {
      snapshots.retain(scene.tracks());
    }
    return events;
  }

  private List<ObjectEvent> onFindings(String frameId, Frame frame, List<Finding> findings) {
    List<Detection> detections = detectionsOf(findings, frame.image());
    if (!findings.isEmpty()) {
      lacksBoxes = findings.stream().noneMatch(finding -> finding.fields().has("box"));
    }
    still.explain(
        frame.streamMillis(),
        Stream.concat(moved(detections, previous), moved(previous, detections)).toList());
    previous = detections;
    List<ObjectEvent> happened = scene.onFrame(frameId, frame.streamMillis(), detections);
    if (snapshots != null) {
      snapshots.offer(frame.image(), scene.tracks());
    }
    return happened;
  }

  private static List<Detection> detectionsOf(List<Finding> findings, YuvImage image) {
    List<Detection> detections = new ArrayList<>();
    for (int i = 0; i < findings.size(); i++) {
      Finding finding = findings.get(i);
      JsonNode pixels = finding.fields().path("box");
      Box box =
          new Box(
              pixels.path("xmin").asDouble() / image.width(),
              pixels.path("ymin").asDouble() / image.height(),
              pixels.path("xmax").asDouble() / image.width(),
              pixels.path("ymax").asDouble() / image.height());
      if (box.hasArea()) {
        detections.add(new Detection(box, finding.label(), finding.score(), i));
      }
    }
    return detections;
  }

  private static Stream<Box> moved(List<Detection> these, List<Detection> others) {
    return these.stream()
        .map(Detection::box)
        .filter(
            box -> others.stream().allMatch(other -> other.box().overlap(box) < OVERLAP_AT_REST));
  }

  private Event describe(ObjectEvent event, YuvImage image, List<Finding> findings) {
    Track track = event.track();
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    json.put("id", event.id()).put("event", event.type().text());
    if (event.type() == PipelineSighting.Type.CROSSED) {
      json.put("line", event.place()).put("direction", event.direction());
    } else {
      json.put("zone", event.place());
    }
    Box box = track.last().box();
    ObjectNode object = json.putObject("object");
    object.put("id", track.id()).put("label", track.label()).put("score", track.last().score());
    object
        .putObject("box")
        .put("xmin", Math.round(box.left() * image.width()))
        .put("ymin", Math.round(box.top() * image.height()))
        .put("xmax", Math.round(box.right() * image.width()))
        .put("ymax", Math.round(box.bottom() * image.height()));
    if (track.misses() == 0) {
      findings
          .get(track.last().index())
          .inner()
          .forEach(inner -> object.withArrayProperty("findings").add(inner.toJson()));
    }
    json.put("durationMillis", event.durationMillis());
    event.counts().forEach(json.putObject("counts")::put);
    return new Event(
        json,
        new PipelineSighting(
            pipeline.name(),
            pipeline.site(),
            event.type(),
            event.place(),
            event.direction(),
            track.label()),
        snapshots == null ? null : snapshots.draw(track).orElse(null));
  }

  /** Returns the objects in each zone by label, and the crossings of each line by direction. */
  public ObjectNode counts() {
    return scene.counts();
  }

  public SceneNotes notes() {
    return scene.notes();
  }

  /**
   * Adds the shapes, the counts and the ids of objects to the result that people see with a frame.
   */
  public void annotate(ObjectNode result) {
    for (Track track : scene.tracks()) {
      if (track.misses() == 0
          && track.isConfirmed()
          && result.path("findings").path(track.last().index()) instanceof ObjectNode finding) {
        finding.put("object", track.id());
      }
    }
    ObjectNode objects = result.putObject("objects");
    addShapes(objects.putObject("zones"), spec.zones());
    addShapes(objects.putObject("lines"), spec.lines());
    addShapes(objects.putObject("masks"), spec.masks());
    objects.set("counts", counts());
  }

  private static void addShapes(ObjectNode json, Map<String, Shape> shapes) {
    shapes.forEach((name, shape) ->
        shape
            .points()
            .forEach(
                point -> json.withArrayProperty(name).addArray().add(point.x()).add(point.y())));
  }

  /** True if the latest findings had no boxes, so that there can be no event. Thread-safe. */
  public boolean lacksBoxes() {
    return lacksBoxes;
  }
}
