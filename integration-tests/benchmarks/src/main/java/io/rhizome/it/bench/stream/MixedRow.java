// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Load;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/**
 * Three engines of one model, one of them half as fast: the time to first token through the mesh,
 * and by a router that knows everything.
 */
final class MixedRow implements StreamRow {
  private static final String MODEL = "mixed";
  private static final int SLOTS = 8;
  private static final int PROMPT_TOKENS = 250;
  private static final int MEAN_TOKENS = 40;
  private static final double LOAD = 0.8;

  /** The step time of the fast engines. The slow engine runs at half their speed. */
  private static final double STEP_MILLIS = 10;

  private static final double PREFILL_MILLIS = 50;
  private static final double[] SLOWNESS = {1, 1, 2};
  private static final int ROUND_SECONDS = 40;

  @Override
  public String name() {
    return "mixed";
  }

  private static int rounds(Scale scale) {
    return scale.of(2, 1);
  }

  /** The engines' capacity with full batches, in requests per second. */
  private static double capacity() {
    double capacity = 0;
    for (double slowness : SLOWNESS) {
      capacity += 1e3 / slowness / (PREFILL_MILLIS + MEAN_TOKENS * STEP_MILLIS / SLOTS);
    }
    return capacity;
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "an engine at each node, of %d slots, %.0f ms a step and %.0f ms a prefill; the third takes twice"
            .formatted(SLOTS, STEP_MILLIS, PREFILL_MILLIS),
        "as long. Poisson arrivals at %.0f%% of their capacity, at all nodes in turn; answers of 1 to many"
            .formatted(LOAD * 100),
        "tokens, %d on average, exponential. %d rounds of %d s each way, the same arrivals and lengths in both."
            .formatted(MEAN_TOKENS, rounds(scale), ROUND_SECONDS),
        "mixed_ratio: mean time to first token over that by a client that sends each request to the"
            + " engine where",
        "its first token comes first, as it knows all queues, speeds and what is left of each"
            + " answer");
  }

  /**
   * A scheduled request.
   *
   * @param nanos the send time, relative to the start
   */
  private record Arrival(long nanos, ChatRequest request) {
    /** Returns the same work with a prompt that the engines have not cached. */
    Arrival withOtherPrompt() {
      return new Arrival(
          nanos, new ChatRequest(MODEL, request.number() ^ 1, PROMPT_TOKENS, request.tokens()));
    }
  }

  private static List<Arrival> arrivals(long seed, int seconds) {
    Random random = new Random(seed);
    List<Arrival> arrivals = new ArrayList<>();
    double at = random.nextExponential() / (LOAD * capacity());
    while (at < seconds) {
      int tokens = 1 + (int) (random.nextExponential() * (MEAN_TOKENS - 0.5));
      ChatRequest request =
          new ChatRequest(MODEL, random.nextInt(100_000_000), PROMPT_TOKENS, tokens);
      arrivals.add(new Arrival((long) (at * 1e9), request));
      at += random.nextExponential() / (LOAD * capacity());
    }
    return arrivals;
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    List<EngineProcess> engines = new ArrayList<>();
    try {
      for (int i = 0; i < SLOWNESS.length; i++) {
        EngineProcess engine =
            new EngineProcess(
                "models=" + MODEL,
                "slots=" + SLOTS,
                "stepMillis=" + STEP_MILLIS * SLOWNESS[i],
                "prefillPerSecond=" + PROMPT_TOKENS / (PREFILL_MILLIS * SLOWNESS[i]) * 1e3);
        engines.add(engine);
      }
      mesh.attachAll(engines.stream().map(EngineProcess::url).toList(), MODEL);
      EngineMesh.awaitAnswer(mesh.client(), mesh.port(EngineMesh.ENTRY), MODEL);
      Readings readings = compare(mesh, engines, scale);
      for (int i = 0; i < SLOWNESS.length; i++) {
        mesh.detach(i + 1, engines.get(i));
      }
      return readings;
    } finally {
      engines.forEach(EngineProcess::close);
    }
  }

  /** A way to send a request. */
  private interface Way {
    Chat send(int number, ChatRequest request);
  }

  private static Readings compare(EngineMesh mesh, List<EngineProcess> engines, Scale scale)
      throws InterruptedException {
    Way meshed = (i, request) -> mesh.client().open(mesh.port(1 + i % EngineMesh.NODES), request);
    double warmUp = millis(arrivals(scale.seed(), ROUND_SECONDS / 2), meshed);
    System.out.printf("  warm-up: %.0f ms%n", warmUp);
    double ours = 0;
    double best = 0;
    for (int i = 1; i <= rounds(scale); i++) {
      OmniscientRouter router = new OmniscientRouter(SLOTS, PREFILL_MILLIS, STEP_MILLIS);
      for (int j = 0; j < SLOWNESS.length; j++) {
        router.add(engines.get(j).port(), SLOWNESS[j]);
      }
      List<Arrival> arrivals = arrivals(scale.seed() + i, ROUND_SECONDS);
      double direct = millis(arrivals, (j, request) -> router.send(mesh.client(), request));
      double routed = millis(arrivals.stream().map(Arrival::withOtherPrompt).toList(), meshed);
      System.out.printf("  round %d: %.0f ms, omniscient %.0f ms%n", i, routed, direct);
      ours += routed / rounds(scale);
      best += direct / rounds(scale);
    }
    return new Readings()
        .with("mixed_ttft_ms", ours)
        .with("mixed_omniscient_ttft_ms", best)
        .with("mixed_ratio", ours / best);
  }

  /** Sends the requests on schedule and returns the mean time to first token. */
  private static double millis(List<Arrival> arrivals, Way way) throws InterruptedException {
    List<Chat> chats = new ArrayList<>();
    Load load = new Load();
    long start = System.nanoTime();
    for (Arrival arrival : arrivals) {
      Runnable ended = load.beginAt(start + arrival.nanos());
      Chat chat = way.send(chats.size(), arrival.request());
      var unused = chat.ended().thenRun(ended);
      chats.add(chat);
    }
    load.close();
    double sum = 0;
    for (Chat chat : chats) {
      if (chat.ended().join().ending() != Chat.Ending.DONE) {
        throw new IllegalStateException("an answer ended " + chat.ending() + ": " + chat.error());
      }
      sum += chat.firstTokenNanos() / 1e6;
    }
    return sum / chats.size();
  }
}
