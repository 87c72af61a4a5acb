// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.resources.ControlGroup;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** The rows of {@link PoolBench} on real nodes. */
record PoolRow(String name, int nodes, Measurement measurement, String method)
    implements MeshRow<PoolMesh> {
  static final List<PoolRow> ALL =
      List.of(
          new PoolRow(
              "library",
              2,
              PoolRow::measureLibrary,
              "1,000 passages at two nodes with a loaded copy and a standby at first, over the same request run whole"),
          new PoolRow(
              "spread",
              2,
              PoolRow::measureSpread,
              "the median of seven documents at two holders, over that of five that run whole"),
          new PoolRow(
              "mixed",
              2,
              PoolRow::measureMixed,
              "p99 of up to ten queries a second beside one client's documents, over their median alone"),
          new PoolRow(
              "faults",
              2,
              PoolRow::measureFaults,
              "documents while a rollout switches to version 2, and then while the second holder is killed"),
          new PoolRow(
              "unequal",
              3,
              PoolRow::measureUnequal,
              "a document at nodes with 1, 0.5 and 0.25 cores, over the first one's time divided by 1.75"));

  private static final int CALM_SECONDS = 7;

  /** The steps of a row. */
  interface Measurement {
    Readings run(PoolMesh pool, Scale scale) throws IOException, InterruptedException;
  }

  private static Readings measureLibrary(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    RaceInput library = new RaceInput.Texts(scale.of(1_000, 300), 40, 200, "passages");
    pool.share(false);
    pool.apply("{kind: Placement, name: one, spec: {model: minilm, replicas: {min: 1, max: 1}}}");
    pool.send(RaceInput.DOCUMENT);
    double whole = pool.send(library);
    // Placement would otherwise load the second copy for the demand that has just ended.
    TimeUnit.SECONDS.sleep(CALM_SECONDS);
    pool.mesh().operate(1, "policy", "rm", "Placement/one");
    pool.mesh().operate(1, "placement", "default");
    pool.share(true);
    pool.awaitStandby();
    pool.mesh().awaitHolders(PoolMesh.MODEL, 1);
    double shared = pool.send(library);
    // The other rows load their copies by hand.
    pool.mesh().operate(1, "policy", "rm", "Placement/rhizome-default");
    return pool.takeFaults()
        .with("whole_ms", whole)
        .with("shared_ms", shared)
        .with("ratio", shared / whole);
  }

  private static Readings measureSpread(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    double whole = prepare(pool, 5);
    double shared = pool.medianMillis(RaceInput.DOCUMENT, 7);
    return pool.takeFaults()
        .with("whole_ms", whole)
        .with("shared_ms", shared)
        .with("ratio", shared / whole);
  }

  private static Readings measureMixed(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    prepare(pool, 1);
    pool.medianMillis(RaceInput.QUERY, scale.of(1_500, 100));
    double alone = sendQueries(pool, 50).quantile(0.5) / 1e6;
    try (RaceClients documents =
        new RaceClients(1, pool.request(RaceInput.DOCUMENT)::repeatUntil)) {
      Samples beside = sendQueries(pool, scale.of(200, 30));
      double p99 = beside.quantile(0.99) / 1e6;
      documents.finish();
      return pool.takeFaults()
          .with("alone_ms", alone)
          .with("p50_ms", beside.quantile(0.5) / 1e6)
          .with("p99_ms", p99)
          .with("ratio", p99 / alone);
    }
  }

  private static Readings measureFaults(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    prepare(pool, 1);
    try (RaceClients documents = new RaceClients(1, done -> sendDocuments(pool, done))) {
      pool.mesh().operate(1, "rollout", "start", PoolMesh.MODEL);
      pool.pull("--version", "2");
      pool.mesh().operate(1, "model", "load", PoolMesh.MODEL, "--version=2", "--on=node-2");
      pool.mesh().operate(1, "rollout", "complete", PoolMesh.MODEL);

      TimeUnit.SECONDS.sleep(CALM_SECONDS);
      Readings before = pool.takeFaults();
      pool.mesh().node(2).kill();
      documents.finish();
      Readings after = pool.takeFaults();
      return before
          .with("failed", before.of("failed") + after.of("failed"))
          .with("wrong", before.of("wrong") + after.of("wrong"));
    }
  }

  private static Readings measureUnequal(PoolMesh pool, Scale scale)
      throws IOException, InterruptedException {
    double ideal = prepare(pool, 5) / 1.75;
    pool.medianMillis(RaceInput.DOCUMENT, scale.of(8, 1));
    LocalMesh mesh = pool.mesh();
    mesh.own(ControlGroup.ofCores(0.5)).add(mesh.node(2).pid());
    mesh.own(ControlGroup.ofCores(0.25)).add(mesh.node(3).pid());
    double shared = pool.medianMillis(RaceInput.DOCUMENT, 7);
    return pool.takeFaults()
        .with("ideal_ms", ideal)
        .with("shared_ms", shared)
        .with("ratio", shared / ideal);
  }

  @Override
  public Readings run(PoolMesh pool, Scale scale) throws IOException, InterruptedException {
    return measurement.run(pool, scale);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(method);
  }

  @Override
  public Optional<String> skipReason() throws InterruptedException {
    return new MinilmRow()
        .skipReason()
        .or(() -> nodes > 2 ? ControlGroup.missing() : Optional.empty());
  }

  @Override
  public Integer kind() {
    return nodes;
  }

  @Override
  public PoolMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return PoolMesh.start(checkout, kind());
  }

  /** Returns the median time of whole documents, and then lets all nodes share. */
  private static double prepare(PoolMesh pool, int documents)
      throws IOException, InterruptedException {
    pool.share(false);
    double millis = pool.medianMillis(RaceInput.DOCUMENT, documents);
    pool.loadEverywhere();
    pool.share(true);
    return millis;
  }

  private static int sendDocuments(PoolMesh pool, BooleanSupplier done) throws IOException {
    int sent = 0;
    for (; !done.getAsBoolean(); sent++) {
      pool.send(RaceInput.DOCUMENT);
    }
    return sent;
  }

  private static Samples sendQueries(PoolMesh pool, int count)
      throws IOException, InterruptedException {
    Samples nanos = new Samples();
    for (int i = 0; i < count; i++) {
      double millis = pool.send(RaceInput.QUERY);
      nanos.add(Math.round(millis * 1e6));
      TimeUnit.MILLISECONDS.sleep(100 - Math.round(millis));
    }
    return Samples.merged(List.of(nanos));
  }
}
