// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.Digits;
import io.rhizome.it.PaddedModel;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.TcpProbe;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.DoubleStream;

/** Requests, a policy write, a join and a model transfer over a link of 64 kbit/s. */
final class ThinLinkRow implements WanRow {
  /** With the 10 ms of site a, the round trip is 800 ms. */
  private static final WanLink THIN =
      new WanLink(Duration.ofMillis(390), 64, Duration.ofSeconds(2), 0.02);

  private static final Duration REQUEST_PAUSE = Duration.ofSeconds(5);

  @Override
  public String name() {
    return "thin";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    For at least %d s, c's uplink has 64 kbit/s, a round trip of 800 ms to a, a queue of 2 s and
    2%% loss each way. A client at c1 calls a model on a1 every 5 s. Meanwhile c1 applies a
    policy, copies %d bytes from a1 with plain TCP, and loads a model of that size from a1. Then
    a third node joins in c. deaths: how often one of the six founders came to list a member as
    dead. fetch_ratio: the time of the whole `model load` / the TCP copy.
    """
        .formatted(length(scale).toSeconds(), modelBytes(scale))
        .lines()
        .toList();
  }

  private static Duration length(Scale scale) {
    return scale.seconds(420, 60);
  }

  private static int modelBytes(Scale scale) {
    return scale.of(1_000_000, 150_000);
  }

  @Override
  public Readings run(ThreeSites sites, Scale scale) throws IOException, InterruptedException {
    WanNode a1 = sites.node("a1");
    WanNode c1 = sites.node("c1");
    sites.awaitVoterInEachSite();
    sites.pushModel(a1);
    int bytes = pushLargeModel(sites, a1, scale);

    sites.site("c").setLink(THIN);
    long end = System.nanoTime() + length(scale).toNanos();
    try (DeathWatch deaths = new DeathWatch(sites.mesh().nodes(), this::note);
        WanLoad load =
            new WanLoad(
                List.of(() -> ThreeSites.infer(c1)),
                REQUEST_PAUSE,
                Integer.MAX_VALUE,
                this::note)) {
      double apply = seconds("apply", () -> c1.tryToApply(VoterSiteRow.policy(1)).orThrow());
      double copy = TcpProbe.download(c1.host(), a1.host(), bytes).toNanos() / 1e9;
      double fetch = seconds("model load", () -> c1.operate("model", "load", Digits.MODEL));
      double join = seconds("join", () -> join(sites));
      TimeUnit.NANOSECONDS.sleep(end - System.nanoTime());
      return load.stop()
          .with("deaths", deaths.stop())
          .with("apply_s", apply)
          .with("join_s", join)
          .with(
              "failed_commands",
              DoubleStream.of(apply, fetch, join).map(s -> Double.isNaN(s) ? 1 : 0).sum())
          .with("copy_s", copy)
          .with("fetch_s", fetch)
          .with("fetch_ratio", fetch / copy);
    }
  }

  /** Returns the size of the pushed file. */
  private static int pushLargeModel(ThreeSites sites, WanNode holder, Scale scale)
      throws IOException, InterruptedException {
    Path small = sites.checkout().digitsModel();
    Path large = sites.mesh().directory().resolve("large.pt");
    int padding = modelBytes(scale) - (int) Files.size(small);
    PaddedModel.write(small, large, padding, new Random(scale.seed()));
    holder.operate(Digits.pushArguments(large, Digits.MODEL).toArray(String[]::new));
    sites.mesh().awaitHolders(Digits.MODEL, 1);
    return (int) Files.size(large);
  }

  /** The join is complete when site a lists the new node as alive. */
  private static void join(ThreeSites sites) throws IOException, InterruptedException {
    WanNode joined = sites.mesh().join(sites.site("c").addHost());
    ThreeSites.require(
        "a1 to know the new node",
        () -> ThreeSites.membersSeenAs("ALIVE", sites.node("a1")).contains(joined.name()));
  }

  private interface Step {
    void run() throws IOException, InterruptedException;
  }

  /** Returns the time that a step takes, or NaN if it fails. */
  private double seconds(String what, Step step) throws IOException, InterruptedException {
    long began = System.nanoTime();
    try {
      step.run();
      return (System.nanoTime() - began) / 1e9;
    } catch (IllegalStateException e) {
      note(what + " failed: " + e.getMessage());
      return Double.NaN;
    }
  }
}
