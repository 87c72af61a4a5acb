// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.awt.Point;
import java.io.IOException;
import java.util.List;

/** The share of a still scene's frames that run, although it has noise and a clock. */
final class StillSceneRow implements SourcesRow {
  private static final int FRAMES_A_VISIT = 60 * SquaresVideo.FPS;

  /** The second place is under the clock. */
  private static final List<Point> PLACES =
      List.of(
          new Point(150, 80),
          new Point(80, 2),
          new Point(0, 148),
          new Point(280, 60),
          new Point(60, 30));

  private static final String NOISE_AND_CLOCK =
      "scale=640:360,noise=alls=12:allf=t,drawtext=text='%{pts\\:gmtime\\:1700000000}':x=12:y=10:fontsize=20:fontcolor=white:borderw=1";

  @Override
  public String name() {
    return "still";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A made video of %d minutes has noise, and a date and a time that ffmpeg writes into it. Once a
    minute a square appears for 8 s, one of them under the clock. The pipeline has no mask.
    share: the frames that ran, those of the squares included, over all frames.
    """
        .formatted(PLACES.size())
        .lines()
        .toList();
  }

  private static List<Point> squaresOf(int frame) {
    int second = frame % FRAMES_A_VISIT / SquaresVideo.FPS;
    return second >= 33 && second < 41 ? List.of(PLACES.get(frame / FRAMES_A_VISIT)) : List.of();
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    int frames = PLACES.size() * FRAMES_A_VISIT;
    SquaresVideo.provide(sites, "still.mp4", frames, NOISE_AND_CLOCK, StillSceneRow::squaresOf);
    List<JsonNode> events =
        SquaresVideo.play(
            sites,
            sites.addBroker(sites.plant()),
            "still",
            "source: {file: still.mp4}, objects: {}");
    double skipped = SquaresVideo.awaitEnd(sites, "still").at("/inputs/unchanged").asDouble();
    long visitsSeen =
        events.stream()
            .filter(event -> event.path("event").asText().equals("entered"))
            .map(event -> event.path("positionMillis").asLong() / 60_000)
            .distinct()
            .count();
    return new Readings()
        .with("events", events.size())
        .with("missed", (double) (PLACES.size() - visitsSeen))
        .with("share", 1 - skipped / frames);
  }
}
