// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.LoopbackServer;
import io.rhizome.it.bench.Median;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleBinaryOperator;

/**
 * Measures one figure of a node and of the installed {@link Rival}s, in front of the same mock
 * engine. They take turns, and the median of each one's turns counts.
 */
abstract class RivalRow implements StreamRow {
  static final String MODEL = "rivalled";

  private static final int ENGINE_NODE = 1;
  private static final long ANSWER_LIMIT_SECONDS = 60;
  private static final String NODE = "node";

  private final String name;
  private final List<String> settings;
  private final DoubleBinaryOperator better;

  /** The process that is measured, and its port. */
  record Gateway(int port, long pid) {}

  /**
   * Creates a row whose result is {@code NAME_ratio}: the node's figure over the better rival's.
   *
   * @param better chooses the better of two figures
   * @param settings the settings of the mock engine
   */
  RivalRow(String name, DoubleBinaryOperator better, String... settings) {
    this.name = name;
    this.better = better;
    this.settings = List.of(settings);
  }

  /** Measures one turn of a gateway. It takes a few seconds, however slow the gateway is. */
  abstract double measure(ChatClient client, Gateway gateway, EngineProcess engine)
      throws IOException, InterruptedException;

  /** The most turns that the node gets to compile its code. */
  int maxWarmUps(Scale scale) {
    return scale.of(6, 4);
  }

  static int turns(Scale scale) {
    return scale.of(5, 3);
  }

  /** Waits for an answer, and fails if a gateway hangs. */
  static <T> T await(CompletableFuture<T> answer) {
    return answer.orTimeout(ANSWER_LIMIT_SECONDS, TimeUnit.SECONDS).join();
  }

  /** Waits for the end of a chat, and fails unless its answer is complete. */
  static Chat completed(Chat chat) {
    if (await(chat.ended()).ending() != Chat.Ending.DONE) {
      throw new IllegalStateException("an answer ended " + chat.ending() + ": " + chat.error());
    }
    return chat;
  }

  @Override
  public final String name() {
    return name;
  }

  @Override
  public final Optional<String> skipReason() {
    return Rival.installed().isEmpty()
        ? Optional.of("no rival is on the PATH; run `pip install smg vllm-router`")
        : Optional.empty();
  }

  @Override
  public final Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(settings);
    words.add("models=" + MODEL);
    // The rivals use only an engine that has /health.
    words.add("kind=vllm");
    List<LoopbackServer> rivals = new ArrayList<>();
    try (EngineProcess engine = new EngineProcess(words.toArray(String[]::new))) {
      mesh.attach(ENGINE_NODE, engine, MODEL);
      Gateway node = new Gateway(mesh.port(ENGINE_NODE), mesh.pid(ENGINE_NODE));
      mesh.compilers(engine)
          .warmUpUntilIdle(
              maxWarmUps(scale),
              number -> "warm-up %d: %.2f".formatted(number, measure(mesh.client(), node, engine)));
      Map<String, Gateway> gateways = new LinkedHashMap<>(Map.of(NODE, node));
      for (Rival rival : Rival.installed()) {
        LoopbackServer server = rival.start(List.of(engine.url()), MODEL, mesh.client());
        rivals.add(server);
        gateways.put(rival.label(), new Gateway(server.port(), server.pid()));
      }
      Readings readings = compare(mesh.client(), gateways, engine, turns(scale));
      mesh.detach(ENGINE_NODE, engine);
      return readings;
    } finally {
      rivals.forEach(LoopbackServer::close);
    }
  }

  private Readings compare(
      ChatClient client, Map<String, Gateway> gateways, EngineProcess engine, int turns)
      throws IOException, InterruptedException {
    Map<String, double[]> figures = new LinkedHashMap<>();
    for (int turn = 0; turn < turns; turn++) {
      for (Map.Entry<String, Gateway> gateway : gateways.entrySet()) {
        figures.computeIfAbsent(gateway.getKey(), label -> new double[turns])[turn] =
            measure(client, gateway.getValue(), engine);
      }
    }
    Readings readings = new Readings();
    figures.forEach((label, values) -> readings.with(label, Median.of(values)));
    double best =
        Rival.installed().stream()
            .mapToDouble(rival -> readings.of(rival.label()))
            .reduce(better)
            .orElseThrow();
    return readings.with(name + "_ratio", readings.of(NODE) / best);
  }
}
