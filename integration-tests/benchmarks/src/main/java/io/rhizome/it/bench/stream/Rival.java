// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.PortPlan;
import io.rhizome.it.bench.LoopbackServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/** Another gateway for engines, with its default routing by prefix. */
enum Rival {
  SMG("smg", "launch", "--disable-tokenizer-autoload"),
  VLLM_ROUTER("vllm-router");

  private final String program;

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
  private final List<String> arguments;

  Rival(String program, String... arguments) {
    this.program = program;
    this.arguments = List.of(arguments);
  }

  /** Returns the rivals that are on the {@code PATH}. */
  static List<Rival> installed() {
    return Arrays.stream(values()).filter(Rival::isInstalled).toList();
  }

  boolean isInstalled() {
    return Arrays.stream(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }

  /** The name in readings. */
  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** Starts the gateway in front of engines, and returns when it answers a chat for the model. */
  LoopbackServer start(List<String> engineUrls, String model, ChatClient client)
      throws IOException {
    List<String> words = new ArrayList<>(List.of(program));
    words.addAll(arguments);
    words.addAll(List.of("--policy", "cache_aware", "--log-level", "error"));
    words.addAll(List.of("--prometheus-host", "127.0.0.1"));
    words.addAll(List.of("--prometheus-port", Integer.toString(PortPlan.freeTcpPort())));
    words.add("--worker-urls");
    words.addAll(engineUrls);
    LoopbackServer server = new LoopbackServer(words);
    try {
      EngineMesh.awaitAnswer(client, server.port(), model);
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }
}
