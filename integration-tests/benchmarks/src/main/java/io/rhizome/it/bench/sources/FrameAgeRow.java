// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import javax.imageio.ImageIO;

/** The age of results and the node's memory, with four times more frames than the model can run. */
final class FrameAgeRow implements SourcesRow {
  static final int RUN_MILLIS = 200;

  private static final int FPS = 4 * 1000 / RUN_MILLIS;
  private static final int BARS = 32;
  private static final int TICK_MILLIS = 10;

  /** Each frame shows the time of its making, in ticks: one black or white bar for each bit. */
  private static final String CLOCK_PICTURE =
      ("-f lavfi -i nullsrc=size=%1$dx2:rate=%2$d,settb=1/1000,setpts=RTCTIME/1000,format=gray,"
              + "geq=lum='255*mod(floor(T*1000/%3$d/pow(2,X)),2)',setpts=N/%2$d/TB,scale=640:360:flags=neighbor")
          .formatted(BARS, FPS, TICK_MILLIS);

  @Override
  public String name() {
    return "overload";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A camera sends %d frames a second to a model of %d ms. Each frame shows the time, so a result's
    age runs from before the camera's encoder to the sink's subscriber. After %d s, ages are
    taken for as long again. memory_ratio: the resident memory of the node and its ffmpeg at the
    end of that time, over that at its start.
    """
        .formatted(FPS, RUN_MILLIS, window(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration window(Scale scale) {
    return scale.seconds(30, 8);
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    RtspCamera camera = sites.addCamera(CLOCK_PICTURE);
    Mosquitto sink = sites.addBroker(sites.plant());
    ArrivedResults results = new ArrivedResults(sink);
    sites.pushTimer("slow", RUN_MILLIS);
    sites.applyPipeline(
        PlantAndCloud.source(camera, FPS), "slow", PlantAndCloud.sink("local", sink, true));
    results.awaitFresh();
    Thread.sleep(window(scale).toMillis());

    double megabytesBefore = sites.sumOverPlantProcesses(ProcessCounters::residentMb);
    long began = System.currentTimeMillis();
    Thread.sleep(window(scale).toMillis());
    double megabytes = sites.sumOverPlantProcesses(ProcessCounters::residentMb);
    List<Long> ages = new ArrayList<>();
    for (ArrivedResults.Arrival arrival : results.since(began)) {
      ages.add(ageMillis(arrival));
    }
    ages.sort(null);
    return new Readings()
        .with("results_per_s", (double) ages.size() / window(scale).toSeconds())
        .with("median_ms", ages.get(ages.size() / 2).doubleValue())
        .with("oldest_ms", ages.get(ages.size() - 1).doubleValue())
        .with("resident_mb", megabytes)
        .with("memory_ratio", megabytes / megabytesBefore);
  }

  private static long ageMillis(ArrivedResults.Arrival arrival) throws IOException {
    BufferedImage frame =
        ImageIO.read(new ByteArrayInputStream(arrival.result().path("snapshot").binaryValue()));
    int barWidth = frame.getWidth() / BARS;
    long ticks = 0;
    for (int bar = 0; bar < BARS; bar++) {
      boolean white =
          (frame.getRGB(bar * barWidth + barWidth / 2, frame.getHeight() / 2) & 0xff) > 127;
      ticks |= white ? 1L << bar : 0;
    }
    return Math.floorMod(arrival.millis() / TICK_MILLIS - ticks, 1L << BARS) * TICK_MILLIS;
  }
}
