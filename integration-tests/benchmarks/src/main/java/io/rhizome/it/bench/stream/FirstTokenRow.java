// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.List;

/** Measures an idle engine's time to first token: direct, via its node, and via a hop. */
final class FirstTokenRow implements StreamRow {
  private static final String MODEL = "idle";
  private static final int ENGINE_NODE = 1;
  private static final int WARM_UPS = 30;
  private static final int WARM_UP_TURNS = 10;
  private static final int TURN = 20;
  private static final double MEDIAN = 0.5;

  @Override
  public String name() {
    return "first_token";
  }

  private static int turns(Scale scale) {
    return scale.of(60, 40);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "an engine that answers at once, one request at a time, %d turns of %d requests each:"
            .formatted(turns(scale), TURN),
        "to the engine, to its node, to another node. Medians; ttft_added_ms: another node's less"
            + " the engine's");
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (EngineProcess engine = new EngineProcess("models=" + MODEL, "stepMillis=0")) {
      mesh.attach(ENGINE_NODE, engine, MODEL);
      int[] ports = {engine.port(), mesh.port(ENGINE_NODE), mesh.port(EngineMesh.ENTRY)};
      List<Samples> samples = samples();
      mesh.compilers(engine)
          .warmUpUntilIdle(
              WARM_UPS,
              number -> {
                List<Samples> warm = samples();
                turns(mesh, ports, warm, WARM_UP_TURNS);
                return "warm-up %d: %.2f ms over the hop"
                    .formatted(number, medianMillis(warm.get(2)));
              });
      turns(mesh, ports, samples, turns(scale));
      mesh.detach(ENGINE_NODE, engine);
      double direct = medianMillis(samples.get(0));
      double near = medianMillis(samples.get(1));
      double hop = medianMillis(samples.get(2));
      return new Readings()
          .with("direct_ms", direct)
          .with("node_ms", near)
          .with("hop_ms", hop)
          .with("ttft_node_added_ms", near - direct)
          .with("ttft_added_ms", hop - direct);
    }
  }

  private static List<Samples> samples() {
    return List.of(new Samples(), new Samples(), new Samples());
  }

  private static void turns(EngineMesh mesh, int[] ports, List<Samples> samples, int turns) {
    ChatRequest request = new ChatRequest(MODEL, 0, 20, 2);
    for (int i = 0; i < turns * TURN * ports.length; i++) {
      int way = i / TURN % ports.length;
      Chat chat = mesh.client().open(ports[way], request).ended().join();
      if (chat.ending() != Chat.Ending.DONE) {
        throw new IllegalStateException("no answer: " + chat.error());
      }
      samples.get(way).add(chat.firstTokenNanos());
    }
  }

  private static double medianMillis(Samples samples) {
    return Samples.merged(List.of(samples)).quantile(MEDIAN) / 1e6;
  }
}
