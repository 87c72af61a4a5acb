// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.TcpProbe;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;

/** Requests from one NAT site to another, while the node that relays them is killed. */
final class NatRow implements WanRow {
  private static final int CLIENTS = 8;
  private static final int WARM_UP_REQUESTS = 200;
  private static final int HANDSHAKES = 9;

  /** Keeps a client whose requests fail at once from using up all requests. */
  private static final Duration PAUSE = Duration.ofMillis(20);

  @Override
  public String name() {
    return "nat";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    b and c are behind NATs with the same private network, and their nodes join without options.
    %d clients at b1 and b2 send %d requests to a model on c1, after %d to warm up. After a third,
    the node of a that carried more bytes is killed. p50_ratio: the median latency, relative to
    the TCP handshakes from b and from c to a, plus the model's 10 ms.
    """
        .formatted(CLIENTS, requests(scale), WARM_UP_REQUESTS)
        .lines()
        .toList();
  }

  private static int requests(Scale scale) {
    return scale.of(1_000, 240);
  }

  @Override
  public boolean mostlyWaits() {
    return false;
  }

  @Override
  public ThreeSites createMesh(Checkout checkout) throws IOException, InterruptedException {
    return ThreeSites.behindNats(checkout);
  }

  @Override
  public Readings run(ThreeSites sites, Scale scale) throws IOException, InterruptedException {
    WanNode a1 = sites.node("a1");
    WanNode a2 = sites.node("a2");
    sites.pushModel(sites.node("c1"));
    double pathMillis =
        roundTripMillis(sites.node("b1").host(), a1.host())
            + roundTripMillis(sites.node("c1").host(), a1.host());
    List<Callable<String>> clients = new ArrayList<>();
    for (int i = 0; i < CLIENTS; i++) {
      WanNode entry = sites.node("b" + (1 + i % 2));
      clients.add(() -> ThreeSites.infer(entry));
    }
    Readings warmUp = new WanLoad(clients, PAUSE, WARM_UP_REQUESTS, this::note).finish();

    long lead = a1.host().bytesSent() - a2.host().bytesSent();
    int requests = requests(scale);
    try (WanLoad load = new WanLoad(clients, PAUSE, requests, this::note)) {
      ThreeSites.require("a third of the requests", () -> load.ended() >= requests / 3);
      WanNode victim = a1.host().bytesSent() - a2.host().bytesSent() > lead ? a1 : a2;
      victim.process().kill();
      note("killed " + victim.host().name() + " after " + load.ended() + " requests");
      Readings readings = load.finish();
      return readings
          .with("warm_up_failed", warmUp.of("failed"))
          .with("path_ms", pathMillis)
          .with("p50_ratio", readings.of("p50_ms") / (pathMillis + ThreeSites.RUN_TIME.toMillis()));
    }
  }

  private static double roundTripMillis(WanHost from, WanHost to) throws IOException {
    double[] millis = new double[HANDSHAKES];
    for (int i = 0; i < millis.length; i++) {
      millis[i] = TcpProbe.roundTrip(from, to).toNanos() / 1e6;
    }
    return Median.of(millis);
  }
}
