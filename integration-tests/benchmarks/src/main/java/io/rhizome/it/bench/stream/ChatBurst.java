// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.stream;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * Chats that start at once. A gateway that is behind with its work may refuse some. They are sent
 * again, as stock clients do, and their time to first token counts from the first attempt.
 */
final class ChatBurst {
  private static final int MAX_ATTEMPTS = 100;
  private static final Executor AFTER_PAUSE =
      CompletableFuture.delayedExecutor(500, TimeUnit.MILLISECONDS);

  /** A complete answer, and the number of requests that it took. */
  record Answer(int tokens, long firstTokenNanos, int attempts) {}

  private ChatBurst() {}

  /** Returns when all chats have their complete answers, and fails if one gets none. */
  static List<Answer> run(ChatClient client, int port, int streams, int tokens) {
    List<CompletableFuture<Answer>> pending =
        IntStream.range(0, streams)
            .mapToObj(i -> new ChatRequest(RivalRow.MODEL, i, 20, tokens))
            .map(request -> ask(client, port, request, System.nanoTime(), 1))
            .toList();
    List<Answer> answers = pending.stream().map(RivalRow::await).toList();
    long refused = answers.stream().filter(answer -> answer.attempts() > 1).count();
    if (refused > 0) {
      System.out.printf("  %d of %d streams were refused and sent again%n", refused, streams);
    }
    return answers;
  }

  private static CompletableFuture<Answer> ask(
      ChatClient client, int port, ChatRequest request, long startNanos, int attempt) {
    return client
        .open(port, request)
        .ended()
        .thenCompose(chat -> {
          if (chat.ending() == Chat.Ending.ERROR && chat.tokens() == 0 && attempt < MAX_ATTEMPTS) {
            return CompletableFuture.completedFuture(attempt + 1)
                .thenComposeAsync(
                    next -> ask(client, port, request, startNanos, next), AFTER_PAUSE);
          }
          long firstNanos = RivalRow.completed(chat).startNanos() + chat.firstTokenNanos();
          return CompletableFuture.completedFuture(
              new Answer(chat.tokens(), firstNanos - startNanos, attempt));
        });
  }
}
