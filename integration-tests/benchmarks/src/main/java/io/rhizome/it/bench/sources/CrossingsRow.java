// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.sources.ArrivedResults.Arrival;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import java.awt.Point;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/** The count of objects that cross a line, and the bytes that their events take. */
final class CrossingsRow implements SourcesRow {
  private static final String LINE = "objects: {lines: {gate: [[0.5, 0], [0.5, 1]]}}";
  private static final int OBJECTS = 50;
  private static final int FRAMES_BETWEEN_PAIRS = 25;
  private static final int PIXELS_A_FRAME = 10;
  private static final int FRAMES = OBJECTS / 2 * FRAMES_BETWEEN_PAIRS + 15;
  private static final Point STANDING =
      new Point((SquaresVideo.WIDTH - SquaresVideo.SIDE) / 2, 140);

  /** The crossings that are awaited before and after the owner is killed. */
  private static final int LIVE_EVENTS = 4;

  @Override
  public String name() {
    return "crossings";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    In a made video, %d squares cross a line in pairs, side by side or against each other, and
    one stands on it. One pipeline counts them, and another sends a result for each frame. Then
    a camera shows the video, and the owner is killed. count_err: the error of each direction's
    count, plus repeated objects, plus the camera's crossings that did not happen.
    """
        .formatted(OBJECTS)
        .lines()
        .toList();
  }

  @Override
  public int plantNodes() {
    return 2;
  }

  private static boolean goesLeft(int object) {
    return object % 4 == 1;
  }

  private static List<Point> squaresOf(int frame) {
    List<Point> squares = new ArrayList<>(List.of(STANDING));
    for (int object = 0; object < OBJECTS; object++) {
      int way = PIXELS_A_FRAME * (frame - object / 2 * FRAMES_BETWEEN_PAIRS);
      int x = goesLeft(object) ? SquaresVideo.WIDTH - way : way - SquaresVideo.SIDE;
      squares.add(new Point(x, 40 + 45 * (object % 2)));
    }
    return squares;
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    Path video = SquaresVideo.provide(sites, "gate.mp4", FRAMES, "null", CrossingsRow::squaresOf);
    Mosquitto broker = sites.addBroker(sites.plant());
    String file =
        "nodes: 'name = \"%s\"', source: {file: gate.mp4}".formatted(sites.plantNode().name());
    List<JsonNode> events = SquaresVideo.play(sites, broker, "events", file + ", " + LINE);
    List<JsonNode> results = SquaresVideo.play(sites, broker, "frames", file);

    long left =
        events.stream().filter(event -> event.path("direction").asText().equals("left")).count();
    long trueLeft = IntStream.range(0, OBJECTS).filter(CrossingsRow::goesLeft).count();
    long objects = events.stream().map(event -> event.at("/object/id")).distinct().count();
    long fileErrors =
        Math.abs(left - trueLeft)
            + Math.abs(events.size() - left - (OBJECTS - trueLeft))
            + (events.size() - objects);
    List<Arrival> live = watchChangeOfOwner(sites, broker, video);
    long falseCrossings = countFalse(live);
    JsonNode counts = live.get(live.size() - 1).result().path("counts");
    return new Readings()
        .with("events", events.size())
        .with("live_events", live.size())
        .with("live_count", counts.path("left").asInt() + counts.path("right").asInt())
        .with("false_crossings", (double) falseCrossings)
        .with("count_err", (double) (fileErrors + falseCrossings))
        .with("bytes_share", bytesOf(events) / bytesOf(results));
  }

  private static List<Arrival> watchChangeOfOwner(PlantAndCloud sites, Mosquitto broker, Path video)
      throws IOException, InterruptedException {
    RtspCamera camera = sites.addCamera("-stream_loop -1 -i " + video);
    ArrivedResults results = new ArrivedResults(broker);
    SquaresVideo.apply(
        sites,
        "live",
        "source: %s, %s, sinks: [%s]"
            .formatted(
                PlantAndCloud.source(camera, SquaresVideo.FPS),
                LINE,
                PlantAndCloud.sink("local", broker, false)));
    ThreeSites.require("crossings", () -> crossingsOf(results).size() >= LIVE_EVENTS);
    String owner = crossingsOf(results).get(LIVE_EVENTS - 1).node();
    sites.node(owner).process().kill();
    ThreeSites.require(
        "crossings at the next owner",
        () ->
            crossingsOf(results).stream().filter(one -> !one.node().equals(owner)).count()
                >= LIVE_EVENTS);
    return crossingsOf(results);
  }

  private static List<Arrival> crossingsOf(ArrivedResults results) throws IOException {
    return results.all().stream().filter(one -> one.result().has("direction")).toList();
  }

  /**
   * A true crossing is of a walker just past the line, and the only one of its pair in its lane.
   */
  private static long countFalse(List<Arrival> crossings) {
    long pairMillis = 1_000L * FRAMES_BETWEEN_PAIRS / SquaresVideo.FPS;
    Map<Boolean, Long> lastMillisOfLane = new HashMap<>();
    long wrong = 0;
    for (Arrival crossing : crossings) {
      JsonNode box = crossing.result().at("/object/box");
      int sign = crossing.result().path("direction").asText().equals("left") ? -1 : 1;
      int past = sign * (box.path("xmin").asInt() - STANDING.x);
      Long before = lastMillisOfLane.put(box.path("ymin").asInt() < 60, crossing.inputMillis());
      boolean repeated = before != null && crossing.inputMillis() - before < pairMillis / 2;
      boolean stands = box.path("ymax").asInt() > STANDING.y;
      wrong += repeated || stands || past <= 0 || past > 2 * SquaresVideo.SIDE ? 1 : 0;
    }
    return wrong;
  }

  private static double bytesOf(List<JsonNode> messages) {
    return messages.stream().mapToInt(message -> message.toString().length()).sum();
  }
}
