// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.bench.LoopbackServer;
import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Measures how much of their prompts concurrent conversations find in the caches of real engines.
 */
final class CachedShareRow implements StreamRow {
  private static final String ENGINES = "RHIZOME_REAL_ENGINES";
  private static final String MODEL = "smol";
  private static final int CONVERSATIONS = 6;

  /** The options of each server: one thread, and room for four conversations. */
  private static final List<String> OPTIONS =
      List.of("--alias", MODEL, "--offline", "-t", "1", "-np", "4", "-c", "4096");

  @Override
  public String name() {
    return "cache";
  }

  @Override
  public List<String> method(Scale scale) {
    return List.of(
        "two llama-servers at two nodes; %d conversations at once, of %d turns: %d words, then %d a turn."
            .formatted(
                CONVERSATIONS,
                Conversation.TURNS,
                Conversation.OPENING_WORDS,
                Conversation.TURN_WORDS),
        "Each turn enters at a random node. cached_share: the cached share of prompt tokens over that",
        "of such conversations alone at one server; cached_smg_ratio: over that behind SMG");
  }

  private static Path installed(String file) {
    return Path.of(System.getenv().getOrDefault(ENGINES, "")).resolve(file);
  }

  private static Path server() {
    return installed("llama/bin/llama-server");
  }

  private static Path weights() {
    return installed("smol-q8.gguf");
  }

  @Override
  public Optional<String> skipReason() {
    return Files.isExecutable(server()) && Files.exists(weights())
        ? Optional.empty()
        : Optional.of(
            ENGINES + " must name a directory with llama/bin/llama-server and smol-q8.gguf");
  }

  private static LoopbackServer startServer() throws IOException {
    List<String> words = new ArrayList<>(List.of(server().toString(), "-m", weights().toString()));
    words.addAll(OPTIONS);
    return new LoopbackServer(words);
  }

  @Override
  public Readings run(EngineMesh mesh, Scale scale) throws IOException, InterruptedException {
    Random seeds = new Random(scale.seed());
    try (LoopbackServer first = startServer();
        LoopbackServer second = startServer()) {
      List<String> urls = List.of(first.url(), second.url());
      List<Conversation> alone = new ArrayList<>();
      for (int i = 0; i < scale.of(CONVERSATIONS, 1); i++) {
        alone.add(new Conversation(MODEL, seeds.nextLong()).hold(List.of(first.port())));
      }
      mesh.attachAll(urls, MODEL);
      double meshed = together(List.of(mesh.port(1), mesh.port(2), mesh.port(3)), seeds);
      mesh.detach(1, first.url());
      mesh.detach(2, second.url());
      Readings readings =
          new Readings()
              .with("alone_cached", Conversation.cachedShare(alone))
              .with("mesh_cached", meshed)
              .with("cached_share", meshed / Conversation.cachedShare(alone));
      if (Rival.SMG.isInstalled()) {
        try (LoopbackServer smg = Rival.SMG.start(urls, MODEL, mesh.client())) {
          double rival = together(List.of(smg.port()), seeds);
          readings.with("smg_cached", rival).with("cached_smg_ratio", meshed / rival);
        }
      }
      return readings;
    }
  }

  /** Holds all conversations at once, and returns their cached share. */
  private static double together(List<Integer> ports, Random seeds)
      throws IOException, InterruptedException {
    List<Callable<Conversation>> talks = new ArrayList<>();
    for (int i = 0; i < CONVERSATIONS; i++) {
      Conversation conversation = new Conversation(MODEL, seeds.nextLong());
      talks.add(() -> conversation.hold(ports));
    }
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Conversation> held = new ArrayList<>();
      for (Future<Conversation> talk : threads.invokeAll(talks)) {
        held.add(talk.get());
      }
      return Conversation.cachedShare(held);
    } catch (ExecutionException e) {
      throw new IOException("a conversation failed: " + e.getCause(), e);
    } finally {
      threads.shutdownNow();
    }
  }
}
