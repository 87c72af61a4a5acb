// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.it.BrowserScripts;
import io.rhizome.it.Checkout;
import io.rhizome.it.LocalMesh;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Measures the time until the console has painted the map of a large mesh. */
record ConsoleBench(Scale scale) implements Benchmark {
  private static final int NODES = 100;
  private static final String FIRST_PAINT = "first_paint_ms";

  @Override
  public String name() {
    return "console";
  }

  @Override
  public List<String> method() {
    return """
        Headless Chromium opens the console %d times, each time with an empty cache. A real node
        serves the files through a proxy, which answers admin/v1/mesh with %d invented nodes.
        The time that a node takes to collect reports is therefore not included.
        first_paint_ms: median time from navigation until the map with all nodes is painted.
        cold_paint_ms: the first load, just after the node and the browser have started.
        """
        .formatted(loads(), NODES)
        .lines()
        .toList();
  }

  private int loads() {
    return scale.of(9, 7);
  }

  @Override
  public Result run(Checkout checkout) throws IOException, InterruptedException {
    if (!BrowserScripts.areAvailable()) {
      List<Figure> figures = List.of(Figure.skipped(FIRST_PAINT));
      Map<String, String> why = Map.of("all", BrowserScripts.UNAVAILABLE);
      return new Result(name(), method(), scale.quick(), 0, figures, List.of(), List.of(), why);
    }
    double[] millis = measure(checkout);
    List<Figure> figures =
        List.of(
            Figure.reported(FIRST_PAINT, Median.of(millis)),
            Figure.reported("cold_paint_ms", millis[0]));
    System.out.print(Figure.table(figures, List.of()));
    List<Map<String, Object>> rows =
        Arrays.stream(millis).mapToObj(each -> Map.<String, Object>of(FIRST_PAINT, each)).toList();
    return new Result(name(), method(), scale.quick(), 0, figures, rows);
  }

  private double[] measure(Checkout checkout) throws IOException, InterruptedException {
    try (LocalMesh mesh = LocalMesh.create(checkout, 1)) {
      mesh.startAll();
      return BrowserScripts.run(
              checkout,
              "first-paint.mjs",
              mesh.node(1),
              String.valueOf(NODES),
              String.valueOf(loads()))
          .json()
          .valueStream()
          .mapToDouble(JsonNode::asDouble)
          .toArray();
    }
  }
}
