// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.mesh.v1.SceneNotes;
import io.rhizome.mesh.v1.SceneNotes.Occupant;
import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.node.policy.resources.ObjectSpec;
import io.rhizome.node.policy.resources.Shape;
import io.rhizome.node.policy.resources.Shape.Point;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The objects in one camera's view, with their zones and lines, as a state machine. Frames go in,
 * and events come out. Not thread-safe.
 *
 * <ul>
 *   <li>Each {@code entered} is followed by one {@code left}, also if the object vanishes.
 *   <li>A crossing is reported only if it was seen. After a gap in the frames, and at a new owner,
 *       an object keeps its id and its zones, but its side of each line is learnt anew.
 * </ul>
 */
final class Scene {
  /** An object counts as clear of an edge or a line by this share of its size. */
  private static final double MARGIN = 0.15;

  /** The margin of a large object, which must still get clear of a line near the frame's edge. */
  private static final double MAX_MARGIN = 0.03;

  /** A pause is a gap if it is longer than this, and than three of the pause before it. */
  private static final long GAP_MILLIS = 3_000;

  private final ObjectSpec spec;
  private final Tracker tracker;
  private final Map<Track, Followed> objects = new LinkedHashMap<>();

  /** By line, then by direction. */
  private final Map<String, Map<String, Long>> crossings = new TreeMap<>();

  private long events;

  /** The time since the first frame, by the stream's time stamps. */
  private long nowMillis;

  private @Nullable Long lastStreamMillis;
  private long lastPauseMillis = GAP_MILLIS;

  /** An object's relation to the zones and lines. */
  private final class Followed {
    final Map<String, ZoneVisit> visits = new TreeMap<>();
    final Map<String, LinePassage> passages = new TreeMap<>();
    final long firstMillis = nowMillis;
    int serial;

    Followed() {
      spec.zones().forEach((name, zone) -> visits.put(name, new ZoneVisit(zone)));
      forgetSides();
    }

    void forgetSides() {
      spec.lines().forEach((name, line) -> passages.put(name, new LinePassage(line)));
    }

    boolean isIn(String zone) {
      ZoneVisit visit = visits.get(zone);
      return visit != null && visit.isInside();
    }
  }

  /** Creates a scene that goes on from the notes of an earlier run, which may be empty. */
  Scene(ObjectSpec spec, SceneNotes notes) {
    this.spec = spec;
    tracker = new Tracker(spec.sureScore());
    events = notes.getEvents();
    spec.lines().forEach((name, line) -> adoptCrossings(name, line, notes));
    notes.getOccupantsList().stream().limit(Tracker.MAX_TRACKS).forEach(this::adopt);
  }

  private void adoptCrossings(String name, Shape line, SceneNotes notes) {
    Map<String, Long> byDirection = new LinkedHashMap<>();
    for (String direction : line.directions()) {
      byDirection.put(direction, notes.getCrossingsOrDefault(name + "/" + direction, 0));
    }
    crossings.put(name, byDirection);
  }

  private void adopt(Occupant noted) {
    Box box = new Box(noted.getLeft(), noted.getTop(), noted.getRight(), noted.getBottom());
    Followed object = new Followed();
    object.serial = noted.getEvents();
    object.visits.forEach((zone, visit) -> {
      if (noted.containsStayMillis(zone)) {
        visit.adopt(nowMillis, noted.getStayMillisOrThrow(zone));
      }
    });
    if (box.hasArea()) {
      Detection last = new Detection(box, noted.getLabel(), noted.getScore(), 0);
      objects.put(tracker.adopt(noted.getId(), last), object);
    }
  }

  /** Takes the boxes of a frame that ran. */
  List<ObjectEvent> onFrame(String frameId, long streamMillis, List<Detection> detections) {
    advance(streamMillis);
    List<Detection> wanted =
        detections.stream()
            .filter(one -> Math.max(one.box().width(), one.box().height()) >= spec.minSize())
            .filter(one -> !spec.isMasked(one.box().anchor()))
            .toList();
    return follow(tracker.onFrame(frameId, nowMillis, wanted));
  }

  /** Takes a frame that looks like the last one that ran. */
  List<ObjectEvent> onUnchanged(long streamMillis) {
    advance(streamMillis);
    return follow(tracker.onUnchanged(nowMillis));
  }

  private void advance(long streamMillis) {
    if (lastStreamMillis == null) {
      tracker.resume(nowMillis);
    } else {
      long pauseMillis = Math.max(0, streamMillis - lastStreamMillis);
      nowMillis += pauseMillis;
      if (pauseMillis > Math.max(GAP_MILLIS, 3 * lastPauseMillis)) {
        tracker.resume(nowMillis);
        objects.values().forEach(Followed::forgetSides);
      }
      lastPauseMillis = pauseMillis;
    }
    lastStreamMillis = streamMillis;
  }

  private List<ObjectEvent> follow(Tracker.Update update) {
    List<ObjectEvent> happened = new ArrayList<>();
    for (Track track : update.lost()) {
      Followed object = objects.remove(track);
      if (object != null) {
        object.visits.forEach((zone, visit) -> {
          if (visit.end()) {
            happened.add(describeVisit(track, object, zone, visit));
          }
        });
      }
    }
    for (Track track : update.seen()) {
      observe(track, objects.computeIfAbsent(track, first -> new Followed()), happened);
    }
    // The box that continues a long-hidden object may well be another's.
    objects.forEach((track, object) -> {
      if (nowMillis - track.seenMillis() > GAP_MILLIS) {
        object.forgetSides();
      }
    });
    events += happened.size();
    return happened;
  }

  private void observe(Track track, Followed object, List<ObjectEvent> happened) {
    Point anchor = track.last().box().anchor();
    double margin = Math.min(MAX_MARGIN, MARGIN * track.last().box().size());
    object.visits.forEach((zone, visit) -> {
      if (visit.observe(anchor, margin, nowMillis)) {
        happened.add(describeVisit(track, object, zone, visit));
      }
    });
    object.passages.forEach((line, passage) ->
        passage
            .observe(anchor, margin)
            .ifPresent(way -> happened.add(countCrossing(track, object, line, way))));
  }

  private ObjectEvent describeVisit(Track track, Followed object, String zone, ZoneVisit visit) {
    PipelineSighting.Type type =
        visit.isInside() ? PipelineSighting.Type.ENTERED : PipelineSighting.Type.LEFT;
    return new ObjectEvent(
        type, track, object.serial++, zone, "", visit.stayMillis(), occupantsOf(zone));
  }

  private ObjectEvent countCrossing(Track track, Followed object, String line, String direction) {
    Map<String, Long> counts = crossings.computeIfAbsent(line, first -> new LinkedHashMap<>());
    counts.merge(direction, 1L, Long::sum);
    return new ObjectEvent(
        PipelineSighting.Type.CROSSED,
        track,
        object.serial++,
        line,
        direction,
        nowMillis - object.firstMillis,
        new LinkedHashMap<>(counts));
  }

  private Map<String, Long> occupantsOf(String zone) {
    Map<String, Long> byLabel = new TreeMap<>();
    objects.forEach((track, object) -> {
      if (object.isIn(zone)) {
        byLabel.merge(track.label(), 1L, Long::sum);
      }
    });
    return byLabel;
  }

  /** False while further frames must run to tell whether an object is new or gone. */
  boolean isSettled() {
    return tracker.isSettled();
  }

  /** The objects that are not lost, the tentative ones included. */
  Set<Track> tracks() {
    return objects.keySet();
  }

  /** Returns the objects in each zone by label, and the crossings of each line by direction. */
  ObjectNode counts() {
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ObjectNode zones = json.putObject("zones");
    spec.zones().keySet().forEach(zone -> occupantsOf(zone).forEach(zones.putObject(zone)::put));
    ObjectNode lines = json.putObject("lines");
    crossings.forEach((line, byDirection) -> byDirection.forEach(lines.putObject(line)::put));
    return json;
  }

  SceneNotes notes() {
    SceneNotes.Builder notes = SceneNotes.newBuilder().setEvents(events);
    crossings.forEach((line, byDirection) ->
        byDirection.forEach((way, count) -> notes.putCrossings(line + "/" + way, count)));
    objects.forEach((track, object) -> {
      if (object.visits.values().stream().anyMatch(ZoneVisit::isInside)) {
        notes.addOccupants(describeOccupant(track, object));
      }
    });
    return notes.build();
  }

  private static Occupant.Builder describeOccupant(Track track, Followed object) {
    Box box = track.last().box();
    Occupant.Builder noted =
        Occupant.newBuilder()
            .setId(track.id())
            .setLabel(track.label())
            .setScore((float) track.last().score())
            .setLeft((float) box.left())
            .setTop((float) box.top())
            .setRight((float) box.right())
            .setBottom((float) box.bottom())
            .setEvents(object.serial);
    object.visits.forEach((zone, visit) -> {
      if (visit.isInside()) {
        noted.putStayMillis(zone, visit.stayMillis());
      }
    });
    return noted;
  }
}
