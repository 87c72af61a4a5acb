// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Load;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.ToLongFunction;

/**
 * Three engines of one model, one of them half as fast: the time to first token through the mesh,
 * and by a router that knows everything.
 */
final class MixedRow implements StreamRow {
  static final String MODEL = "mixed";
  private static final int SLOTS = 8;
  private static final int PROMPT_TOKENS = 250;
  private static final int MEAN_TOKENS = 40;
  private static final double LOAD = 0.8;

  /** The step time of the fast engines. The slow engine runs at half their speed. */
  private static final double STEP_MILLIS = 10;

  private static final double PREFILL_MILLIS = 50;
  private static final double[] SLOWNESS = {1, 1, 2};
  private static final int ROUND_SECONDS = 40;
  private static final int WARM_UP_SECONDS = 10;
  private static final Duration COMPILE_TIME = Duration.ofSeconds(15);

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
        "tokens, %d on average, exponential. %d rounds of %d s; each request also goes to a second set of engines."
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
  private record Arrival(long nanos, ChatRequest request) {}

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
      for (int i = 0; i < 2 * SLOWNESS.length; i++) {
        double slowness = SLOWNESS[i % SLOWNESS.length];
        engines.add(
            new EngineProcess(
                "models=" + MODEL,
                "slots=" + SLOTS,
                "stepMillis=" + STEP_MILLIS * slowness,
                "prefillPerSecond=" + PROMPT_TOKENS / (PREFILL_MILLIS * slowness) * 1e3));
      }
      List<EngineProcess> attached = engines.subList(0, SLOWNESS.length);
      mesh.attachAll(attached.stream().map(EngineProcess::url).toList(), MODEL);
      EngineMesh.awaitAnswer(mesh.client(), mesh.port(EngineMesh.ENTRY), MODEL);
      OmniscientRouter router = new OmniscientRouter(SLOTS, PREFILL_MILLIS, STEP_MILLIS);
      for (int i = 0; i < SLOWNESS.length; i++) {
        router.add(engines.get(SLOWNESS.length + i).port(), SLOWNESS[i]);
      }
      Readings readings = compare(mesh, router, scale);
      for (int i = 0; i < SLOWNESS.length; i++) {
        mesh.detach(i + 1, attached.get(i));
      }
      return readings;
    } finally {
      engines.forEach(EngineProcess::close);
    }
  }

  /** The mean times to first token through the mesh, and by the omniscient router. */
  private record Means(double meshMillis, double omniscientMillis) {
    @Override
    public String toString() {
      return "%.0f ms, omniscient %.0f ms".formatted(meshMillis, omniscientMillis);
    }
  }

  private static Readings compare(EngineMesh mesh, OmniscientRouter router, Scale scale)
      throws InterruptedException {
    compile(mesh);
    System.out.println("  warm-up: " + send(arrivals(scale.seed(), WARM_UP_SECONDS), mesh, router));
    double ours = 0;
    double best = 0;
    for (int i = 1; i <= rounds(scale); i++) {
      Means means = send(arrivals(scale.seed() + i, ROUND_SECONDS), mesh, router);
      System.out.printf("  round %d: %s%n", i, means);
      ours += means.meshMillis() / rounds(scale);
      best += means.omniscientMillis() / rounds(scale);
    }
    return new Readings()
        .with("mixed_ttft_ms", ours)
        .with("mixed_omniscient_ttft_ms", best)
        .with("mixed_ratio", ours / best);
  }

  /** Sends many tiny chats. At the row's own rate, new nodes would interpret code for minutes. */
  static void compile(EngineMesh mesh) throws InterruptedException {
    List<ChatLoop> loops = new ArrayList<>();
    try {
      for (int i = 1; i <= EngineMesh.NODES; i++) {
        loops.add(
            new ChatLoop(mesh.client(), mesh.port(i), SLOTS, new ChatRequest(MODEL, 0, 2, 2)));
      }
      Thread.sleep(COMPILE_TIME.toMillis());
    } finally {
      loops.forEach(ChatLoop::close);
    }
  }

  /** Sends each request on schedule, both ways. */
  private static Means send(List<Arrival> arrivals, EngineMesh mesh, OmniscientRouter router)
      throws InterruptedException {
    List<Chat> meshed = new ArrayList<>();
    List<Chat> direct = new ArrayList<>();
    Load load = new Load();
    long start = System.nanoTime();
    for (Arrival arrival : arrivals) {
      Runnable ended = load.beginAt(start + arrival.nanos());
      int entry = 1 + meshed.size() % EngineMesh.NODES;
      Chat best = router.send(mesh.client(), arrival.request());
      Chat ours = mesh.client().open(mesh.port(entry), arrival.request());
      var _ = best.ended().runAfterBoth(ours.ended(), ended);
      direct.add(best);
      meshed.add(ours);
    }
    load.close();
    return new Means(
        meanMillis(meshed, Chat::firstTokenNanos), meanMillis(direct, Chat::firstTokenNanos));
  }

  static double meanMillis(List<Chat> chats, ToLongFunction<Chat> nanos) {
    double sum = 0;
    for (Chat chat : chats) {
      if (chat.ended().join().ending() != Chat.Ending.DONE) {
        throw new IllegalStateException("an answer ended " + chat.ending() + ": " + chat.error());
      }
      sum += nanos.applyAsLong(chat) / 1e6;
    }
    return sum / chats.size();
  }
}
