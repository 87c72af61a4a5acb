// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.faults;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanLink;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/**
 * Sends 10 KB requests while the link to one holder is lossy and slow. The attempts sent to that
 * holder are computed as all attempts of the entry node minus the responses of the other holder.
 */
final class LossyRow implements FaultsRow {
  private static final int LOSSY = 2;
  private static final int CLEAN = 3;
  private static final int CLIENTS = 8;
  private static final int REQUEST_BYTES = 10 * 1024;
  private static final WanLink LINK =
      new WanLink(Duration.ZERO, 2_000, Duration.ofMillis(300), 0.05);
  private static final Duration ADAPTATION = Duration.ofSeconds(5);

  /** Also in a quick run, because the p99 includes the slow requests of the adaptation. */
  private static final Duration LENGTH = Duration.ofSeconds(25);

  /** The time before the fault, which gives the reference p99. */
  private static final Duration BASELINE = Duration.ofSeconds(10);

  @Override
  public String name() {
    return "lossy";
  }

  @Override
  public MeshEnvironment environment() {
    return MeshEnvironment.LINKS;
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Clients send 10 KB requests for %d s. Then one holder's link gets 5%% packet loss and 2
    Mbit/s in each direction. After %d s to adapt, that holder's share of the attempts is
    measured for %d s.
    """
        .formatted(BASELINE.toSeconds(), ADAPTATION.toSeconds(), LENGTH.toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(FaultMesh mesh, Scale scale) throws IOException, InterruptedException {
    ErrorCounts errors = new ErrorCounts();
    try (ClosedLoop load = mesh.load(CLIENTS, REQUEST_BYTES, errors)) {
      mesh.settle(load);
      long start = System.nanoTime();
      Thread.sleep(BASELINE.toMillis());
      long from = System.nanoTime();
      mesh.host(LOSSY).site().setLink(LINK);
      double sent;
      double answered;
      long to;
      try {
        Thread.sleep(ADAPTATION.toMillis());
        double hopsBefore = mesh.counters().hops();
        long cleanBefore = load.answeredBy(CLEAN);
        Thread.sleep(LENGTH.toMillis());
        sent = mesh.counters().hops() - hopsBefore;
        answered = load.answeredBy(CLEAN) - cleanBefore;
        to = System.nanoTime();
      } finally {
        mesh.host(LOSSY).site().setLink(WanLink.UNSHAPED);
      }
      RequestWindow all = load.stop();
      errors.lines().forEach(line -> System.out.println("  failed: " + line));
      RequestWindow clean = all.span(start, from);
      RequestWindow lossy = all.span(from, to);
      System.out.printf(
          "  after %d s: %.0f attempts sent, %.0f answered by the clean holder%n",
          ADAPTATION.toSeconds(), sent, answered);
      double cleanP99 = clean.quantileMillis(RequestOutcome.ANSWERED, 0.99);
      return lossy
          .readings()
          .with("clean_requests", clean.count())
          .with("clean_p99_ms", cleanP99)
          .with("p99_ratio", lossy.quantileMillis(RequestOutcome.ANSWERED, 0.99) / cleanP99)
          .with("share", Math.max(0, sent - answered) / Math.max(1, sent));
    }
  }
}
