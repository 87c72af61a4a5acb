// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.util.NetUtil;
import io.rhizome.gossip.Backoff;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the engines that listen at ports of this machine's loopback interface. A closed port costs
 * one refused connection a round, and needs no HTTP client. Not thread-safe; blocks.
 */
public final class EngineSearch {
  /** The time between two rounds. */
  static final Duration INTERVAL = Duration.ofSeconds(10);

  static final String HOST = "127.0.0.1";

  /**
   * The rounds until a program that lists no model is asked again. It may be an engine that still
   * loads, or another server, whose log should not fill with these requests.
   */
  private static final Backoff ROUNDS_BETWEEN_QUESTIONS = new Backoff(1, 4);

  /** Windows takes two seconds to report a closed port. An open one on loopback answers at once. */
  private static final int CONNECT_MILLIS = 250;

  private final IntPredicate listens;
  private final IntFunction<CompletableFuture<JsonNode>> modelList;
  private final Map<Integer, Pause> paused = new HashMap<>();
  private long round;

  private record Pause(long rounds, long endRound) {}

  /**
   * Creates a search.
   *
   * @param listens whether a port accepts connections
   * @param modelList asks a port for {@code /v1/models}; never fails
   */
  EngineSearch(IntPredicate listens, IntFunction<CompletableFuture<JsonNode>> modelList) {
    this.listens = listens;
    this.modelList = modelList;
  }

  /** Runs one round, and returns those of the ports at which an engine answers. */
  List<Integer> find(List<Integer> ports) {
    round++;
    SortedMap<Integer, CompletableFuture<JsonNode>> answers = new TreeMap<>();
    for (int port : ports) {
      Pause pause = paused.get(port);
      if (pause != null && round < pause.endRound()) {
        continue;
      }
      if (listens.test(port)) {
        answers.put(port, modelList.apply(port));
      } else {
        paused.remove(port);
      }
    }
    answers.forEach((port, answer) ->
        paused.compute(
            port, (same, last) -> isEngineList(answer.join()) ? null : pauseAfter(last)));
    return answers.keySet().stream().filter(port -> !paused.containsKey(port)).toList();
  }

  private Pause pauseAfter(@Nullable Pause last) {
    long rounds = ROUNDS_BETWEEN_QUESTIONS.next(last == null ? 0 : last.rounds());
    return new Pause(rounds, round + rounds);
  }

  /** Returns whether a program accepts connections at a loopback port. */
  static boolean listens(int port) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(NetUtil.LOCALHOST4, port), CONNECT_MILLIS);
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  /**
   * Returns whether an answer to {@code /v1/models} is an engine's. An Ollama without models lists
   * null. Another node of Rhizome is no engine.
   */
  public static boolean isEngineList(JsonNode list) {
    JsonNode models = list.path("data");
    return models.isNull()
        ? list.path("object").asText().equals("list")
        : models.path(0).has("id") && !models.path(0).path("owned_by").asText().equals("rhizome");
  }
}
