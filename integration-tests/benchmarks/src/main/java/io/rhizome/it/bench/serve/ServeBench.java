// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.bench.Figure;
import io.rhizome.it.bench.Findings;
import io.rhizome.it.bench.MeshBenchmark;
import io.rhizome.it.bench.MeshRow;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.bench.serve.RaceRow.Beside;
import java.util.ArrayList;
import java.util.List;

/** Serving real models, beside the FastAPI script that a user would write in place of a node. */
public final class ServeBench extends MeshBenchmark<MeshRow.Mesh> {
  private static final String SCRIPT = "a FastAPI script";

  /**
   * The rows share a node, so the first for images and those for short texts warm it up longest.
   */
  private static final List<RaceRow> RACE =
      List.of(
          new RaceRow("photo", RaceModel.RESNET, RaceInput.PHOTO, 1, Beside.NOTHING, 15),
          new RaceRow("photos", RaceModel.RESNET, RaceInput.PHOTO, 4, Beside.NOTHING, 3),
          new RaceRow("phone", RaceModel.RESNET, RaceInput.PHONE, 1, Beside.NOTHING, 3),
          new RaceRow("queries", RaceModel.MINILM, RaceInput.QUERY, 16, Beside.NOTHING, 30),
          new RaceRow("query", RaceModel.MINILM, RaceInput.QUERY, 1, Beside.NOTHING, 10),
          new RaceRow("document", RaceModel.MINILM, RaceInput.DOCUMENT, 1, Beside.NOTHING, 3),
          new RaceRow("beside", RaceModel.MINILM, RaceInput.QUERY, 1, Beside.DOCUMENTS, 1),
          new RaceRow("rank", RaceModel.RANKER, RaceInput.PASSAGES, 1, Beside.NOTHING, 3),
          new RaceRow("label", RaceModel.DISTILBERT, RaceInput.SENTENCE, 1, Beside.NOTHING, 10),
          new RaceRow("vit", RaceModel.VIT, RaceInput.SMALL, 1, Beside.NOTHING, 3),
          new RaceRow("busy", RaceModel.RESNET, RaceInput.PHOTO, 1, Beside.BUSY_THREADS, 1),
          new RaceRow("torch", RaceModel.RESNET_TORCHSCRIPT, RaceInput.PHOTO, 1, Beside.NOTHING, 3),
          new RaceRow("int8", RaceModel.RESNET_INT8, RaceInput.PHOTO, 4, Beside.NOTHING, 3));

  /** Creates the benchmark for a full or quick run. */
  public ServeBench(Scale scale) {
    super(scale, allRows());
  }

  private static List<MeshRow<?>> allRows() {
    List<MeshRow<?>> rows = new ArrayList<>(RACE);
    rows.addAll(List.of(new FirstQueriesRow(), new MemoryRow(), new MinilmRow(), new CrowdedRow()));
    return rows;
  }

  @Override
  public String name() {
    return "serve";
  }

  @Override
  protected List<String> introduction() {
    return """
    From photo to int8, one node and FastAPI scripts take turns over HTTP, all with their defaults.
    Turns begin once all are idle. A turn's time is its length over its answers. ratio: the node's
    median over that of the faster script. wrong: 1 if the node's answer differs from that of the
    script with 32 bits. The rows after first use gRPC.
    """
        .lines()
        .toList();
  }

  @Override
  public List<Figure> closingFigures(Findings found) {
    List<Figure> figures = new ArrayList<>();
    for (RaceRow row : RACE) {
      figures.add(
          found.reported(row.name(), row.name() + ".ratio").against(SCRIPT, Figure.Better.LOWER));
    }
    figures.addAll(
        List.of(
            found
                .reported("beside_documents", "beside.documents_ratio")
                .against(SCRIPT, Figure.Better.LOWER),
            found.reported("first", "first.ratio"),
            found.reported("beside_documents_per_s", "beside.documents_per_s"),
            found.none(
                "wrong", RACE.stream().map(row -> row.name() + ".wrong").toArray(String[]::new)),
            found.atLeast("cosine", 0.9999, "minilm.cosine"),
            found.reported("crowded_share", "crowded.share"),
            found.atMost("rss_growth", 1.05, "memory.growth")));
    return figures;
  }

  @Override
  public List<Figure> furtherFigures(Findings found) {
    return List.of(
        found.reported("photo_ms", "photo.node_ms"),
        found.reported("query_ms", "query.node_ms"),
        found.reported("document_ms", "document.node_ms"),
        found.reported("beside_ms", "beside.node_ms"),
        found.none("crowded_unexplained", "crowded.unexplained"));
  }
}
