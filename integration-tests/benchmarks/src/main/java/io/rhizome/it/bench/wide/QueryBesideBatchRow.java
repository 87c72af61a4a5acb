// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wide;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.rhizome.it.Checkout;
import io.rhizome.it.InferResponses;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.faults.TimerRequest;
import io.rhizome.it.bench.wan.WanLoad;
import io.rhizome.it.wan.WanBed;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanMesh;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Times interactive requests while a batch request and its answer cross a thin link. */
final class QueryBesideBatchRow implements MeshRow<QueryBesideBatchRow.TwoSites> {
  private static final WanLink THIN =
      WanLink.ofMillis(10).withKbit(512).withQueue(Duration.ofMillis(300));
  private static final String MODEL = "echo";
  private static final int BATCH_BYTES = 900_000;
  private static final int QUERY_BYTES = 1_536;
  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration LIMIT = Duration.ofMinutes(2);

  record TwoSites(WanMesh mesh) implements MeshRow.Workload {}

  @Override
  public String name() {
    return "thin";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "Two nodes have a link of 512 kbit/s with a queue of 0.3 s. A request of the class batch",
        "carries %,d bytes to an echo model and back. Meanwhile, a client sends %,d bytes with"
            .formatted(BATCH_BYTES, QUERY_BYTES),
        "the class interactive, with pauses of 0.5 s. slowest_s: its slowest request.");
  }

  @Override
  public Optional<String> skipReason() throws IOException {
    return WanBed.missing();
  }

  @Override
  public Object kind() {
    return this;
  }

  @Override
  public TwoSites createMesh(Checkout checkout) throws IOException, InterruptedException {
    WanMesh mesh =
        WanMesh.create(
            checkout,
            bed ->
                List.of(
                    bed.addSite("a", WanLink.UNSHAPED).addHost(),
                    bed.addSite("b", THIN).addHost()));
    return mesh.setUp(() -> {
      mesh.startAll();
      mesh.awaitMembers();
      mesh.pushBuiltIn(1, MODEL);
      mesh.awaitHolders(MODEL, 1);
      return new TwoSites(mesh);
    });
  }

  @Override
  public Readings run(TwoSites sites, Scale scale) throws IOException, InterruptedException {
    ask(sites, "interactive", QUERY_BYTES);
    try (WanLoad queries =
        new WanLoad(
            List.of(() -> ask(sites, "interactive", QUERY_BYTES)),
            PAUSE,
            Integer.MAX_VALUE,
            this::note)) {
      long begun = System.nanoTime();
      ask(sites, "batch", BATCH_BYTES);
      double batchSeconds = (System.nanoTime() - begun) / 1e9;
      Readings readings = queries.stop();
      return readings
          .with("slowest_s", readings.of("slowest_ms") / 1e3)
          .with("batch_s", batchSeconds);
    }
  }

  /** Sends a request to the node without the model, and returns the name of the other. */
  private static String ask(TwoSites sites, String priority, int bytes)
      throws IOException, InterruptedException {
    Metadata headers = new Metadata();
    headers.put(Metadata.Key.of("rhizome-class", Metadata.ASCII_STRING_MARSHALLER), priority);
    return InferResponses.servedBy(
        sites
            .mesh()
            .node(2)
            .client()
            .inference(LIMIT)
            .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
            .modelInfer(TimerRequest.of(MODEL, bytes)));
  }
}
