// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Samples;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.engine.MockEngine.Counters;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.awaitility.Awaitility;

/** Measures the time from a client's disconnect until the engine's connection closes. */
final class LeaveRow implements StreamRow {
  private static final String MODEL = "left";
  private static final int ENGINE_NODE = 1;
  private static final int ENDLESS = 1_000_000_000;
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final Duration LOOK = Duration.ofMillis(5);

  @Override
  public String name() {
    return "leave";
  }

  private static int times(Scale scale) {
    return scale.of(200, 40);
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "%d streams over a hop whose client leaves, every other one before its first token; cancel_ms:"
            .formatted(times(scale)),
        "the longest time from then until the connection of the engine is closed");
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    try (EngineProcess engine =
        new EngineProcess("models=" + MODEL, "stepMillis=5", "contextTokens=" + 2 * ENDLESS)) {
      mesh.attach(ENGINE_NODE, engine, MODEL);
      Samples samples = new Samples();
      for (int i = 0; i < times(scale); i++) {
        samples.add(leave(mesh, engine, i % 2 == 0));
      }
      mesh.detach(ENGINE_NODE, engine);
      Samples all = Samples.merged(List.of(samples));
      return new Readings()
          .with("cancel_p50_ms", all.quantile(0.5) / 1e6)
          .with("cancel_ms", all.quantile(1) / 1e6);
    }
  }

  private static long leave(EngineMesh mesh, EngineProcess engine, boolean early)
      throws IOException, InterruptedException {
    long before = engine.control(early ? "fault=stall" : "fault=none").cancelled();
    ChatRequest request = new ChatRequest(MODEL, 0, 20, ENDLESS);
    Chat chat = mesh.client().open(mesh.port(EngineMesh.ENTRY), request);
    await("the request at the engine", () -> early ? isThere(engine) : chat.tokens() > 0);
    mesh.client().leave(chat);
    await("the end of the request at the engine", () -> engine.counters().cancelled() > before);
    return engine.counters().cancelledNanos() - chat.ended().join().endNanos();
  }

  private static boolean isThere(EngineProcess engine) throws IOException, InterruptedException {
    Counters counters = engine.counters();
    return counters.waiting() + counters.running() > 0;
  }

  private static void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what)
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .pollInterval(LOOK)
        .until(condition);
  }
}
