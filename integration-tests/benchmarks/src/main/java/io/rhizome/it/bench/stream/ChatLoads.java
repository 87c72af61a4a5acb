// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * A mock engine and the chat loads of this package, for other benchmarks. Each load closes its
 * connections when it ends. Not thread-safe.
 */
public final class ChatLoads implements AutoCloseable {
  /** The number of streams in a burst, all of which the engine runs at once. */
  public static final int BURST_STREAMS = 256;

  /** The length of an answer in a burst. */
  public static final int TOKENS = 200;

  private static final Duration DRAIN_LIMIT = Duration.ofMinutes(1);

  private final EngineProcess engine;

  /** The numbers of complete answers and of all others. */
  public record Outcome(long answered, long failed) {}

  private ChatLoads(int stepMillis) throws IOException {
    engine =
        new EngineProcess(
            "models=" + RivalRow.MODEL, "stepMillis=" + stepMillis, "slots=" + BURST_STREAMS);
  }

  /** Starts an engine that sends a token every 20 ms. */
  public static ChatLoads paced() throws IOException {
    return new ChatLoads(20);
  }

  /** Starts an engine that answers at once. */
  public static ChatLoads immediate() throws IOException {
    return new ChatLoads(0);
  }

  /** Returns the engine's URL, for {@code rhizome engine add}. */
  public String url() {
    return engine.url();
  }

  /** Returns when a node's HTTP port answers a chat. */
  public void awaitAnswer(int port) {
    try (ChatClient client = new ChatClient()) {
      EngineMesh.awaitAnswer(client, port, RivalRow.MODEL);
    }
  }

  /** Starts all streams of a burst at once, and returns the tokens of their complete answers. */
  public long burst(int port) {
    try (ChatClient client = new ChatClient()) {
      return ChatBurst.run(client, port, BURST_STREAMS, TOKENS).stream()
          .mapToLong(ChatBurst.Answer::tokens)
          .sum();
    }
  }

  /** Runs closed-loop clients that never retry. */
  public Outcome loop(int port, int clients, int tokens, Duration duration)
      throws InterruptedException {
    ChatRequest request = new ChatRequest(RivalRow.MODEL, 0, 20, tokens);
    try (ChatClient client = new ChatClient();
        ChatLoop loop = new ChatLoop(client, port, clients, request)) {
      Thread.sleep(duration.toMillis());
      int unfinished = loop.drain(DRAIN_LIMIT);
      long answered = loop.ended().stream().filter(chat -> isComplete(chat, tokens)).count();
      return new Outcome(answered, loop.ended().size() - answered + unfinished);
    }
  }

  /**
   * Sends a request at each of these times from now, whether or not earlier ones were answered. An
   * answer counts if it is complete by the deadline, at which its client leaves.
   */
  public Outcome arrive(int port, long[] nanos, int tokens, Duration deadline) {
    List<Chat> chats = new ArrayList<>(nanos.length);
    long startNanos = System.nanoTime();
    long allowedNanos = deadline.toNanos();
    int judged = 0;
    long timely = 0;
    try (ChatClient client = new ChatClient()) {
      while (judged < nanos.length) {
        long sendNanos = chats.size() < nanos.length ? nanos[chats.size()] : Long.MAX_VALUE;
        long leaveNanos = nanos[judged] + allowedNanos;
        long waitNanos = startNanos + Math.min(sendNanos, leaveNanos) - System.nanoTime();
        if (waitNanos > 0) {
          LockSupport.parkNanos(waitNanos);
        } else if (sendNanos < leaveNanos) {
          chats.add(client.open(port, new ChatRequest(RivalRow.MODEL, chats.size(), 20, tokens)));
        } else {
          Chat chat = chats.get(judged++);
          if (!chat.ended().isDone()) {
            client.leave(chat);
          } else if (isComplete(chat, tokens) && chat.endNanos() - startNanos <= leaveNanos) {
            timely++;
          }
        }
      }
    }
    return new Outcome(timely, nanos.length - timely);
  }

  private static boolean isComplete(Chat chat, int tokens) {
    return chat.ending() == Chat.Ending.DONE && chat.tokens() == tokens;
  }

  @Override
  public void close() {
    engine.close();
  }
}
