// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Compares the first queries after a start with those of the same node once it is warm. */
final class FirstQueriesRow implements MeshRow<RaceMesh> {
  private static final Duration INTERVAL = Duration.ofMillis(200);
  private static final int WARM_UP_CLIENTS = 16;

  @Override
  public String name() {
    return "first";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "a node with only MiniLM restarts; ratio: the mean time of its first 200 queries, at five a",
        "second, over that of 200 more after 30 s of load");
  }

  @Override
  public Optional<String> skipReason() {
    return RaceMesh.missing();
  }

  @Override
  public Object kind() {
    return FirstQueriesRow.class;
  }

  @Override
  public RaceMesh createMesh(Checkout checkout) throws IOException, InterruptedException {
    return RaceMesh.start(checkout, false);
  }

  @Override
  public Readings run(RaceMesh mesh, Scale scale) throws IOException, InterruptedException {
    int port = mesh.nodePort(RaceModel.MINILM);
    RaceRequest query = RaceInput.QUERY.toNode(port, RaceModel.MINILM, mesh.files(), scale.seed());
    mesh.awaitRuntimes();
    mesh.mesh().killAll();
    var unusedTime = mesh.mesh().restart(1);
    var unusedAnswer = query.awaitAnswer();
    double first = query.meanMillis(scale.of(200, 10), INTERVAL);
    try (RaceClients load = new RaceClients(WARM_UP_CLIENTS, query::repeatUntil)) {
      Thread.sleep(scale.of(30_000, 300));
      load.finish();
    }
    double warm = query.meanMillis(scale.of(200, 10), INTERVAL);
    return new Readings().with("first_ms", first).with("warm_ms", warm).with("ratio", first / warm);
  }
}
