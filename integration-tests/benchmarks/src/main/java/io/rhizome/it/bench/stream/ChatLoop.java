// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import io.rhizome.it.Load;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Clients that each ask for their next answer as soon as the last one has ended; after an error a
 * little later.
 */
final class ChatLoop implements AutoCloseable {
  private static final long PAUSE_NANOS = 100_000_000;

  private final ChatClient client;
  private final int port;
  private final ChatRequest request;
  private final List<Chat> open = new ArrayList<>();
  private final List<Chat> ended = new ArrayList<>();
  private int begun;
  private long endedTokens;
  private final Load load = new Load();

  /** Sends the first request of each client. */
  ChatLoop(ChatClient client, int port, int clients, ChatRequest request) {
    this.client = client;
    this.port = port;
    this.request = request;
    for (int i = 0; i < clients; i++) {
      load.add(this::send);
    }
  }

  private synchronized void send(Load.Turn turn) {
    Chat chat =
        client.open(
            port,
            new ChatRequest(request.model(), begun, request.promptTokens(), request.tokens()));
    begun++;
    open.add(chat);
    var _ = chat.ended().thenAccept(last -> onEnd(last, turn));
  }

  private synchronized void onEnd(Chat chat, Load.Turn turn) {
    open.remove(chat);
    ended.add(chat);
    endedTokens += chat.tokens();
    if (chat.ending() == Chat.Ending.DONE) {
      turn.next();
    } else {
      turn.nextAfter(PAUSE_NANOS);
    }
  }

  /** Returns the number of tokens received so far. */
  synchronized long tokens() {
    return endedTokens + open.stream().mapToLong(Chat::tokens).sum();
  }

  /** The answers that ended so far. */
  synchronized List<Chat> ended() {
    return List.copyOf(ended);
  }

  /** Stops sending. Returns the number of requests that do not end within the limit. */
  int drain(Duration limit) throws InterruptedException {
    load.stop();
    return load.awaitEnd(limit);
  }

  private synchronized List<Chat> stop() {
    load.stop();
    return List.copyOf(open);
  }

  /** Closes the connections of all answers that have not ended. */
  @Override
  public void close() {
    List<Chat> left = stop();
    left.forEach(client::leave);
    left.forEach(chat -> chat.ended().join());
  }
}
