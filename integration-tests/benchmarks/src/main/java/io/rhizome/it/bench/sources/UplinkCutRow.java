// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.sources;

import io.rhizome.it.bench.Gaps;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.sources.Mosquitto;
import io.rhizome.it.sources.RtspCamera;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** A camera's results at a local and a remote sink, while the plant is cut off. */
final class UplinkCutRow implements SourcesRow {
  private static final Duration DELIVERY_LIMIT = Duration.ofMinutes(2);

  @Override
  public String name() {
    return "outage";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A camera's 5 results a second go to a broker in the plant and one in the cloud. The uplink
    is cut for %d s. local_gap_s: the longest time without a local result. lost: the local
    results that the cloud still lacks %d s after the cut.
    """
        .formatted(outage(scale).toSeconds(), DELIVERY_LIMIT.toSeconds())
        .lines()
        .toList();
  }

  private static Duration outage(Scale scale) {
    return scale.seconds(120, 45);
  }

  @Override
  public boolean mostlyWaits() {
    return true;
  }

  @Override
  public Readings run(PlantAndCloud sites, Scale scale) throws IOException, InterruptedException {
    RtspCamera camera = sites.addCamera(PlantAndCloud.BLANK_PICTURE);
    Mosquitto near = sites.addBroker(sites.plant());
    Mosquitto far = sites.addBroker(sites.cloudNode().host().site());
    ArrivedResults local = new ArrivedResults(near);
    ArrivedResults remote = new ArrivedResults(far);
    sites.pushTimer("quick", 10);
    sites.applyPipeline(
        PlantAndCloud.source(camera, 5),
        "quick",
        PlantAndCloud.sink("local", near, false),
        PlantAndCloud.sink("cloud", far, false));
    remote.awaitFresh();

    long cut = System.currentTimeMillis();
    sites.plant().cut();
    Thread.sleep(outage(scale).toMillis());
    sites.plant().restore();
    long restored = System.currentTimeMillis();

    long[] arrivals = local.all().stream().mapToLong(ArrivedResults.Arrival::millis).toArray();
    Set<String> owed = local.ids();
    double catchUpSeconds =
        ThreeSites.secondsUntil(DELIVERY_LIMIT, () -> remote.ids().containsAll(owed));
    Set<String> delivered = remote.ids();
    return new Readings()
        .with("local_results", owed.size())
        .with("local_gap_s", Gaps.longest(arrivals, cut, restored) / 1e3)
        .with("lost", (double) owed.stream().filter(id -> !delivered.contains(id)).count())
        .with("catch_up_s", catchUpSeconds);
  }
}
