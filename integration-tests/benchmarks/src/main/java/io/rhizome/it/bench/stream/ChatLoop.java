// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Clients that each ask for their next answer as soon as the last one has ended; after an error a
 * little later.
 */
final class ChatLoop implements AutoCloseable {
  private static final long PAUSE_MILLIS = 100;

  private final ChatClient client;
  private final int port;
  private final ChatRequest request;
  private final List<Chat> open = new ArrayList<>();
  private final List<Chat> ended = new ArrayList<>();
  private int begun;
  private long endedTokens;
  private boolean stopping;

  /** Sends the first request of each client. */
  ChatLoop(ChatClient client, int port, int clients, ChatRequest request) {
    this.client = client;
    this.port = port;
    this.request = request;
    for (int i = 0; i < clients; i++) {
      next();
    }
  }

  private synchronized void next() {
    if (!stopping) {
      Chat chat =
          client.open(
              port,
              new ChatRequest(request.model(), begun, request.promptTokens(), request.tokens()));
      begun++;
      open.add(chat);
      var unused = chat.ended().thenAccept(this::onEnd);
    }
  }

  private synchronized void onEnd(Chat chat) {
    open.remove(chat);
    ended.add(chat);
    endedTokens += chat.tokens();
    if (chat.ending() == Chat.Ending.DONE) {
      next();
    } else {
      CompletableFuture.delayedExecutor(PAUSE_MILLIS, TimeUnit.MILLISECONDS).execute(this::next);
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
    List<Chat> left = stop();
    CompletableFuture<?>[] ends = left.stream().map(Chat::ended).toArray(CompletableFuture[]::new);
    try {
      CompletableFuture.allOf(ends).get(limit.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      return (int) left.stream().filter(chat -> !chat.ended().isDone()).count();
    }
    return 0;
  }

  private synchronized List<Chat> stop() {
    stopping = true;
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
