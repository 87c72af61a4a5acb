// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.telemetry;

import io.rhizome.it.Digits;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ProcessCounters;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/** The CPU time of a node under load, with and without drift, alerts and reports. */
final class TelemetryCpuRow implements TelemetryRow {
  private static final int REQUESTS_PER_SECOND = 200;
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);

  /** The threads of reports, drift and alerts. They also run the other periodic tasks. */
  private static final List<String> THREADS = List.of("rhizome-shared");

  /** The CPU seconds of a node, and those of its threads for telemetry. */
  private record Usage(double all, double telemetry) {
    static Usage of(LocalMesh mesh) throws IOException {
      long pid = mesh.node(1).pid();
      return new Usage(
          ProcessCounters.cpuSeconds(pid), ProcessCounters.threadSeconds(pid, THREADS));
    }

    Usage since(Usage earlier) {
      return new Usage(all - earlier.all, telemetry - earlier.telemetry);
    }
  }

  @Override
  public String name() {
    return "cpu";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    Two single nodes serve digits in turn, up to %d requests a second each, for %d s after a
    warm-up. One has the defaults and a Receiver. The other has no Receiver and telemetry.drift
    off; reports cannot be turned off, so the time of all periodic tasks is subtracted. Neither
    has tracing. share: the first's extra CPU time / the second's. threads_share: the part of
    the first's time that periodic tasks took, such as reports, drift and alerts.
    """
        .formatted(REQUESTS_PER_SECOND, window(scale).toSeconds())
        .lines()
        .toList();
  }

  private static Duration window(Scale scale) {
    return scale.seconds(180, 20);
  }

  @Override
  public Readings run(TelemetrySites sites, Scale scale) throws IOException, InterruptedException {
    Digits digits = Digits.read(sites.checkout.digitsTest());
    try (LocalMesh with = create(sites);
        LocalMesh without = create(sites)) {
      without.node(1).setEnvironment("RHIZOME_TELEMETRY_DRIFT", "false");
      List<LocalMesh> both = List.of(with, without);
      for (LocalMesh mesh : both) {
        mesh.useQuickJit();
        mesh.startAll();
        mesh.pushDigits(1);
      }
      Path receiver =
          Files.writeString(
              with.directory().resolve("receiver.yaml"),
              TelemetrySites.RECEIVER.formatted(sites.inbox.port()));
      with.operate(1, "apply", "-f", receiver.toString());
      var _ = send(both, digits, scale.seconds(60, 15));
      Usage withBefore = Usage.of(with);
      Usage withoutBefore = Usage.of(without);
      long requests = send(both, digits, window(scale));
      Usage on = Usage.of(with).since(withBefore);
      Usage off = Usage.of(without).since(withoutBefore);
      with.ask(1, "drift", "show").out().lines().forEach(this::note);
      double bare = off.all() - off.telemetry();
      return new Readings()
          .with("requests", (double) requests)
          .with("with_us", 1e6 * on.all() / requests)
          .with("without_us", 1e6 * bare / requests)
          .with("share", on.all() / bare - 1)
          .with("threads_share", on.telemetry() / on.all());
    }
  }

  private static LocalMesh create(TelemetrySites sites) throws IOException, InterruptedException {
    return LocalMesh.create(sites.checkout, 1);
  }

  /** Sends each request to both nodes, in alternating order. Returns the requests for each. */
  private static long send(List<LocalMesh> both, Digits digits, Duration time)
      throws InterruptedException {
    Random random = new Random(time.toSeconds());
    long began = System.nanoTime();
    int sent = 0;
    for (; System.nanoTime() - began < time.toNanos(); sent++) {
      TimeUnit.NANOSECONDS.sleep(
          began + TimeUnit.SECONDS.toNanos(sent) / REQUESTS_PER_SECOND - System.nanoTime());
      ModelInferRequest request = digits.rawRequest(random.nextInt(digits.size()));
      for (int i = 0; i < both.size(); i++) {
        var _ = both.get((sent + i) % both.size()).client(1).infer(request, REQUEST_LIMIT);
      }
    }
    return sent;
  }
}
