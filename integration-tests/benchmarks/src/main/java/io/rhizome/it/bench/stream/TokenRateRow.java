// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Measures the token rate of concurrent streams, directly and via a hop. */
final class TokenRateRow implements StreamRow {
  private static final String MODEL = "busy";
  private static final int STREAMS = 64;
  private static final int TOKENS = 200;
  private static final int STEP_MILLIS = 10;
  private static final int ENGINE_NODE = 1;
  private static final int WARM_UPS = 20;
  private static final Duration LEAD_IN = Duration.ofSeconds(1);
  private static final Duration WINDOW = Duration.ofSeconds(4);

  @Override
  public String name() {
    return "rate";
  }

  private static int rounds(Scale scale) {
    return scale.of(5, 3);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d streams at a time of %d tokens each, from an engine that gives all of them a token every"
            .formatted(STREAMS, TOKENS),
        "%d ms; %d rounds of %d s each way, after %d s; token_rate_ratio: tokens a second over a hop by those"
            .formatted(STEP_MILLIS, rounds(scale), WINDOW.toSeconds(), LEAD_IN.toSeconds()),
        "of a direct connection, medians");
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (EngineProcess engine =
        new EngineProcess("models=" + MODEL, "stepMillis=" + STEP_MILLIS, "slots=" + STREAMS)) {
      mesh.attach(ENGINE_NODE, engine, MODEL);
      int hop = mesh.port(EngineMesh.ENTRY);
      mesh.compilers(engine)
          .warmUpUntilIdle(
              WARM_UPS,
              number -> "warm-up %d: %.0f tokens/s".formatted(number, rate(mesh, hop, LEAD_IN)));
      double[] direct = new double[rounds(scale)];
      double[] hopped = new double[rounds(scale)];
      for (int i = 0; i < direct.length; i++) {
        direct[i] = rate(mesh, engine.port(), WINDOW);
        hopped[i] = rate(mesh, hop, WINDOW);
      }
      mesh.detach(ENGINE_NODE, engine);
      return new Readings()
          .with("direct_tokens_per_s", Median.of(direct))
          .with("hop_tokens_per_s", Median.of(hopped))
          .with("token_rate_ratio", Median.of(hopped) / Median.of(direct));
    }
  }

  private static double rate(EngineMesh mesh, int port, Duration window)
      throws InterruptedException {
    ChatRequest request = new ChatRequest(MODEL, 0, 20, TOKENS);
    try (ChatLoop load = new ChatLoop(mesh.client(), port, STREAMS, request)) {
      Thread.sleep(LEAD_IN.toMillis());
      long before = load.tokens();
      long from = System.nanoTime();
      Thread.sleep(window.toMillis());
      return (load.tokens() - before) / ((System.nanoTime() - from) / 1e9);
    }
  }
}
