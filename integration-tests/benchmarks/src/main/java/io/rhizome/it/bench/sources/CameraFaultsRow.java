// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The time until frames flow again after a fault of the camera or of its node. */
final class CameraFaultsRow implements SourcesRow {
  /** The freeze outlasts the owner's retries, so the nodes take turns meanwhile. */
  private static final Duration FREEZE = Duration.ofSeconds(25);

  @Override
  public String name() {
    return "camera";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A camera's server is suspended for %d s and then restarted. It is restarted once more. Then
    the pipeline's node is killed. Each time runs from the restart or the kill until the sink has
    the result of a new frame.
    """
        .formatted(FREEZE.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public boolean mostlyWaits() {
    return true;
  }

  @Override
  public int plantNodes() {
    return 2;
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    RtspCamera camera = sites.addCamera(PlantAndCloud.BLANK_PICTURE);
    Mosquitto sink = sites.addBroker(sites.plant());
    ArrivedResults results = new ArrivedResults(sink);
    sites.pushTimer("quick", 10);
    sites.applyPipeline(
        PlantAndCloud.source(camera, 5), "quick", PlantAndCloud.sink("local", sink, false));
    results.awaitFresh();

    camera.freeze();
    Thread.sleep(FREEZE.toMillis());
    Readings readings = new Readings().with("freeze_s", secondsToResume(camera::restart, results));
    readings.with("restart_s", secondsToResume(camera::restart, results));
    WanNode owner = sites.node(results.awaitFresh().node());
    return readings.with("kill_s", secondsToResume(owner.process()::kill, results));
  }

  private interface Interruption {
    void cause() throws IOException;
  }

  private static double secondsToResume(Interruption interruption, ArrivedResults results)
      throws IOException {
    long began = System.currentTimeMillis();
    interruption.cause();
    return (results.awaitFresh().millis() - began) / 1e3;
  }
}
