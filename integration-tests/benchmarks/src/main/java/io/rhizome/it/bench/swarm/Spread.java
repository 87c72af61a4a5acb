// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.swarm;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.wan.ThreeSites;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.TcpProbe;
import io.rhizome.it.wan.WanHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;

/**
 * One transfer from the source to the five other nodes, with small requests beside it.
 *
 * @param seconds the time until the last node had the file
 * @param plainSeconds the time of a plain TCP copy to the farthest site
 * @param copies the bytes out of a, into b and into c, in plain copies
 * @param idle the readings of the requests before the transfer
 * @param busy the same during the transfer
 */
record Spread(
    Path file, double seconds, double plainSeconds, Readings copies, Readings idle, Readings busy) {
  static final String MODEL = "spread";

  private static final int IDLE_REQUESTS = 60;
  private static final Duration PAUSE = Duration.ofMillis(50);

  static Spread measure(SwarmMesh mesh, Scale scale) throws IOException, InterruptedException {
    ThreeSites sites = mesh.sites();
    sites.pushModel(sites.node("a2"));
    byte[] warmUp = SwarmMesh.padding("warm-up", scale);
    mesh.push("warm-up", Arrays.copyOf(warmUp, warmUp.length / 4));
    try (WanLoad requests = requests(sites, Integer.MAX_VALUE)) {
      WatchedLoad.awaitAll(mesh.load("warm-up", SwarmMesh.FETCHERS));
      var _ = requests.stop();
    }
    Path file = mesh.push(MODEL, SwarmMesh.padding(MODEL, scale));

    Traffic quiet = Traffic.now(sites);
    Readings idle = requests(sites, IDLE_REQUESTS).finish();
    Traffic background = Traffic.now(sites).minus(quiet, 1);

    Traffic beforePlain = Traffic.now(sites);
    WanHost source = sites.node(SwarmMesh.SOURCE).host();
    Duration plain = TcpProbe.download(sites.node("c1").host(), source, (int) Files.size(file));
    double plainBytes = Traffic.now(sites).minus(beforePlain, 1).without(background).intoC();

    Traffic before = Traffic.now(sites);
    try (WanLoad requests = requests(sites, Integer.MAX_VALUE)) {
      double seconds = WatchedLoad.awaitAll(mesh.load(MODEL, SwarmMesh.FETCHERS));
      Traffic used = Traffic.now(sites).minus(before, 1).without(background);
      Readings copies =
          new Readings()
              .with("source", used.outOfA() / plainBytes)
              .with("into_b", used.intoB() / plainBytes)
              .with("into_c", used.intoC() / plainBytes)
              .with("plain_overhead", plainBytes / Files.size(file));
      return new Spread(file, seconds, plain.toNanos() / 1e9, copies, idle, requests.stop());
    }
  }

  /** Starts two clients whose answers leave a and enter b, as the file does. */
  private static WanLoad requests(ThreeSites sites, int count) {
    return new WanLoad(
        List.of(() -> ThreeSites.infer(sites.node("b1")), () -> ThreeSites.infer(sites.node("b2"))),
        PAUSE,
        count,
        error -> System.out.println("  " + error));
  }

  /** The IP bytes on the uplinks, up to a time or within a period. */
  private record Traffic(double nanos, double outOfA, double intoB, double intoC) {
    static Traffic now(ThreeSites sites) {
      return new Traffic(
          (double) System.nanoTime(),
          (double) sites.site("a").bytesOut(),
          (double) sites.site("b").bytesIn(),
          (double) sites.site("c").bytesIn());
    }

    Traffic minus(Traffic other, double times) {
      return new Traffic(
          nanos - times * other.nanos,
          outOfA - times * other.outOfA,
          intoB - times * other.intoB,
          intoC - times * other.intoC);
    }

    /** Takes away what the traffic of another period would have added in this one. */
    Traffic without(Traffic background) {
      return minus(background, nanos / background.nanos);
    }
  }
}
