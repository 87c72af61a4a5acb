// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.tiers;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.v1.JobSpec;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures how much a job slows the live requests of its node. */
final class BesideRow implements TiersRow {

  private static final String MODEL = "backlog";
  private static final Duration RUN_TIME = Duration.ofMillis(200);

  @Override
  public String name() {
    return "beside";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    The same live requests arrive twice for %d s, at half of the plant's capacity. The second time, a
    job with a backlog runs there too; its items take as long as a live request. ratio: p99 with the
    job / without. items_per_s: the job's rate meanwhile.
    """
        .formatted(length(scale).toSeconds())
        .lines()
        .toList();
  }

  @Override
  public Readings run(Tiers tiers, Scale scale) throws IOException, InterruptedException {
    // Only the plant may run this model, so all of the job competes with the live requests.
    tiers.apply(
        "{kind: Route, name: %s, spec: {models: %s, tiers: [edge]}}".formatted(MODEL, MODEL));
    tiers.push(MODEL, RUN_TIME);
    LiveLoad.Phase alone = send(tiers, scale);
    int items = (int) (2 * Tiers.CAPACITY * length(scale).toSeconds());
    PlantJob job =
        new PlantJob(tiers, JobSpec.newBuilder().setId(MODEL).setModel(MODEL).build(), items);
    job.submit();
    job.awaitDone(1);
    int before = job.status().getDone();
    LiveLoad.Phase beside = send(tiers, scale);
    int done = job.status().getDone();
    job.command("cancel");
    if (done == before || done == items) {
      throw new IllegalStateException(
          "the job did not run throughout: from %d to %d of %d items"
              .formatted(before, done, items));
    }
    return new Readings()
        .with("failed", (double) (alone.failed() + beside.failed()))
        .with("alone_p99_ms", alone.p99Millis())
        .with("beside_p99_ms", beside.p99Millis())
        .with("ratio", beside.p99Millis() / alone.p99Millis())
        .with("local_share", beside.localShare())
        .with("items_per_s", (double) (done - before) / (double) length(scale).toSeconds());
  }

  private static LiveLoad.Phase send(Tiers tiers, Scale scale)
      throws IOException, InterruptedException {
    try (LiveLoad load = new LiveLoad(tiers, scale.seed())) {
      return load.send(0.5, length(scale));
    }
  }

  private static Duration length(Scale scale) {
    return scale.seconds(40, 20);
  }
}
