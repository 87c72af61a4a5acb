// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.LocalMesh;
import io.rhizome.it.bench.ConnectProcess;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.engine.CountingChat;
import java.io.IOException;
import java.net.http.HttpClient;
import java.util.Arrays;
import java.util.List;
import org.awaitility.Awaitility;

/** Streams whose engine is killed, whose node is frozen, or whose entry dies under connect. */
final class ContinuedRow implements StreamRow {
  private static final String PAUSE_MODEL = "paused";

  /** About a thousand tokens, which the engines read in 200 ms. */
  private static final int PROMPT_CHARACTERS = 4_000;

  /** The time that the limit on the pause allows besides its ratio. */
  private static final double ALLOWED_MILLIS = 100;

  private final HttpClient http = HttpClient.newHttpClient();

  @Override
  public String name() {
    return "continued";
  }

  /** The row kills a node, so it shares its mesh with no other. */
  @Override
  public Object kind() {
    return name();
  }

  private static int kills(Scale scale) {
    return scale.of(5, 3);
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    %d streams at two engines, three times. In their middle the busier engine is killed, its node is
    frozen, or the entry of `rhizome connect` is killed. failed: answers with an error, a wrong text,
    two ids or a wrong usage. pause_ratio: one stream's longest pause after a kill, less 100 ms, over
    the other engine's own time to a first token for a prompt of that length; the median of %d kills.
    """
        .formatted(BrokenStreams.STREAMS, kills(scale))
        .lines()
        .toList();
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    Readings readings = new Readings();
    measurePause(mesh, scale, readings);
    String[] settings = BrokenStreams.ENGINE.toArray(String[]::new);
    try (EngineProcess first = new EngineProcess(settings);
        EngineProcess second = new EngineProcess(settings)) {
      List<EngineProcess> engines = List.of(first, second);
      mesh.attachAll(List.of(first.url(), second.url()), BrokenStreams.MODEL);
      int failed = killEngine(mesh, engines, readings);
      failed += freezeNode(mesh, engines, readings);
      failed += killEntry(mesh, readings);
      return readings.with("failed", failed);
    }
  }

  private static int busier(List<EngineProcess> engines) throws IOException, InterruptedException {
    return engines.get(0).counters().running() >= engines.get(1).counters().running() ? 0 : 1;
  }

  private void measurePause(EngineMesh mesh, Scale scale, Readings readings)
      throws IOException, InterruptedException {
    String[] settings = {"models=" + PAUSE_MODEL, "stepMillis=20", "prefillPerSecond=5000"};
    double[] pauses = new double[kills(scale)];
    double[] own = new double[pauses.length];
    try (EngineProcess first = new EngineProcess(settings);
        EngineProcess second = new EngineProcess(settings)) {
      List<EngineProcess> engines = List.of(first, second);
      mesh.attachAll(List.of(first.url(), second.url()), PAUSE_MODEL);
      for (int i = 0; i < pauses.length; i++) {
        for (EngineProcess engine : engines) {
          own[i] = finish(chat(engine.port(), "own" + i, 1)).firstToken().toNanos() / 1e6;
        }
        CountingChat chat = chat(mesh.port(EngineMesh.ENTRY), "kill" + i, 100);
        Awaitility.await().atMost(BrokenStreams.LIMIT).until(() -> chat.text().contains("9"));
        int victim = busier(engines);
        engines.get(victim).kill();
        pauses[i] = finish(chat).longestPause().toNanos() / 1e6;
        int other = engines.get(1 - victim).port();
        own[i] = finish(chat(other, "again" + i, 1)).firstToken().toNanos() / 1e6;
        engines.get(victim).restart();
        mesh.attachAll(List.of(first.url(), second.url()), PAUSE_MODEL);
      }
      mesh.detach(1, first);
      mesh.detach(2, second);
    }
    var _ =
        readings
            .with("pause_ms", median(pauses))
            .with("own_first_token_ms", median(own))
            .with("pause_ratio", Math.max(0, median(pauses) - ALLOWED_MILLIS) / median(own));
  }

  private static double median(double[] values) {
    return Arrays.stream(values).sorted().toArray()[values.length / 2];
  }

  private CountingChat chat(int port, String unique, int tokens) {
    String prompt = unique + "x".repeat(PROMPT_CHARACTERS);
    return CountingChat.start(http, CountingChat.at(port), PAUSE_MODEL, prompt, tokens);
  }

  private static CountingChat finish(CountingChat chat) {
    Awaitility.await().atMost(BrokenStreams.LIMIT).until(chat::hasEnded);
    if (chat.defect().isPresent()) {
      throw new IllegalStateException("a chat failed: " + chat.defect().get());
    }
    return chat;
  }

  private int killEngine(EngineMesh mesh, List<EngineProcess> engines, Readings readings)
      throws IOException, InterruptedException {
    int failed =
        BrokenStreams.run(
            "kill",
            http,
            () -> CountingChat.at(mesh.port(EngineMesh.ENTRY)),
            readings,
            streams -> {
              EngineProcess victim = engines.get(busier(engines));
              int hit = victim.counters().running();
              victim.kill();
              victim.restart();
              return hit;
            });
    mesh.attachAll(engines.stream().map(EngineProcess::url).toList(), BrokenStreams.MODEL);
    return failed;
  }

  private int freezeNode(EngineMesh mesh, List<EngineProcess> engines, Readings readings)
      throws IOException, InterruptedException {
    try {
      return BrokenStreams.run(
          "freeze",
          http,
          () -> CountingChat.at(mesh.port(EngineMesh.ENTRY)),
          readings,
          streams -> {
            int victim = busier(engines);
            int hit = engines.get(victim).counters().running();
            mesh.mesh().node(victim + 1).suspend();
            return hit;
          });
    } finally {
      mesh.mesh().node(1).resume();
      mesh.mesh().node(2).resume();
    }
  }

  private int killEntry(EngineMesh mesh, Readings readings)
      throws IOException, InterruptedException {
    LocalMesh nodes = mesh.mesh();
    nodes.awaitMembers();
    nodes.awaitHolders(BrokenStreams.MODEL, 2);
    try (ConnectProcess connect = ConnectProcess.start(nodes, EngineMesh.ENTRY)) {
      return BrokenStreams.run(
          "entry",
          http,
          () -> CountingChat.at(connect.port()),
          readings,
          streams -> {
            String entry = streams.get(streams.size() - 1).header("rhizome-entry");
            long hit =
                streams.stream()
                    .filter(chat -> !chat.hasEnded() && chat.header("rhizome-entry").equals(entry))
                    .count();
            nodes.nodes().stream()
                .filter(node -> entry.endsWith(node.address()))
                .findFirst()
                .orElseThrow()
                .kill();
            return hit;
          });
    }
  }
}
