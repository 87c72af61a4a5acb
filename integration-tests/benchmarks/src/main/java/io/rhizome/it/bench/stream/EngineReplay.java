// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Checkout;
import io.rhizome.it.Load;
import io.rhizome.it.engine.MockEngine;
import io.rhizome.simulator.conversation.EngineModel;
import io.rhizome.simulator.data.RecordedRequest;
import io.rhizome.simulator.scenario.ModelSetup;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Replays a trace on three real nodes with mock engines, once for each router. */
public final class EngineReplay {
  private EngineReplay() {}

  /**
   * Returns each router's mean milliseconds to a whole answer. Each has a model of its own, so none
   * profits from what the nodes have learned with another.
   *
   * @param speeds the speed of each engine, relative to the simulator's default engine
   */
  public static List<Double> measure(
      Checkout checkout,
      List<Double> speeds,
      List<String> routers,
      List<RecordedRequest> trace,
      Duration warmUp)
      throws IOException, InterruptedException {
    try (EngineMesh mesh = EngineMesh.start(checkout)) {
      List<String> routes =
          routers.stream()
              .map(router ->
                  "{kind: Route, name: %s, spec: {models: %s, router: {name: %s}}}"
                      .formatted(router.replace('_', '-'), router, router))
              .toList();
      Path file =
          Files.writeString(
              mesh.mesh().directory().resolve("routes.yaml"), String.join("\n---\n", routes));
      mesh.mesh().operate(EngineMesh.ENTRY, "apply", "-f", file.toString());
      List<String> urls = new ArrayList<>();
      for (double speed : speeds) {
        urls.add(mesh.mesh().own(startEngine(ModelSetup.Engine.DEFAULT.on(speed), routers)).url());
      }
      mesh.attachAll(urls, routers.get(0));
      // The first router must not pay for the nodes' compilers.
      MixedRow.compile(mesh);
      List<Double> means = new ArrayList<>();
      for (String router : routers) {
        means.add(replay(mesh, router, means.size() * trace.size(), trace, warmUp));
      }
      return means;
    }
  }

  private static MockEngine startEngine(EngineModel model, List<String> names)
      throws InterruptedException {
    return MockEngine.start(
        "kind=vllm",
        "models=" + MixedRow.MODEL + "," + String.join(",", names),
        "contextTokens=1000000",
        "slots=" + model.slots(),
        "prefillPerSecond=" + model.prefillPerSecond(),
        "stepMillis=" + (model.tokenNanos() - model.streamNanos()) / 1e6,
        "stepMillisEach=" + model.streamNanos() / 1e6);
  }

  private static double replay(
      EngineMesh mesh, String model, int firstNumber, List<RecordedRequest> trace, Duration warmUp)
      throws InterruptedException {
    List<Chat> counted = new ArrayList<>();
    Random entries = new Random(1);
    Load load = new Load();
    int number = firstNumber;
    long start = System.nanoTime();
    for (RecordedRequest request : trace) {
      Runnable ended = load.beginAt(start + request.nanos());
      Chat chat =
          mesh.client()
              .open(
                  mesh.port(1 + entries.nextInt(EngineMesh.NODES)),
                  new ChatRequest(model, ++number, request.inputTokens(), request.outputTokens()));
      var _ = chat.ended().thenRun(ended);
      if (request.nanos() >= warmUp.toNanos()) {
        counted.add(chat);
      }
    }
    load.close();
    return MixedRow.meanMillis(counted, chat -> chat.endNanos() - chat.startNanos());
  }
}
