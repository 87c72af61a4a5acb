// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.continuation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.api.continuation.TextApi;
import io.rhizome.node.serving.api.continuation.TextEvent;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.SmallResponse;
import io.rhizome.node.serving.response.TokenReader;
import io.rhizome.scheduler.Priority;
import io.rhizome.scheduler.prompts.Prompt;
import io.rhizome.store.Digest;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Finds out whether an engine continues the assistant's last message, or closes it and begins a
 * second answer. One instance serves one engine. Thread-safe; does not block.
 *
 * <p>A probe is two chats of one token each. The second is the first, plus an answer that begins
 * with one word. If the turn stays open, the engine counts exactly one more token in its prompt. A
 * template that closes the turn adds at least two, and one that drops the message adds none. So the
 * result does not depend on what the model writes. A line end after the word is one more token,
 * unless the template trims it.
 *
 * <p>An engine is probed when it is first asked to continue, so it gets no requests while nothing
 * fails.
 */
public final class TurnProbes {
  /** One token in all common vocabularies. A model does not write it twice in a row. */
  private static final String WORD = "The";

  private static final int MAX_PROBES = 64;

  /** An engine may restart with another template unseen, and a probe may hang. */
  private static final long LIFETIME_NANOS = TimeUnit.MINUTES.toNanos(10);

  private final LongSupplier clock;
  private final Map<Key, Probe> probes = new LinkedHashMap<>();

  private record Key(String model, String weights, Digest request, boolean afterSpace) {}

  private record Probe(long startNanos, CompletableFuture<Boolean> continues) {}

  public TurnProbes(LongSupplier clock) {
    this.clock = clock;
  }

  /** Forgets all results, since the engine is away. */
  public synchronized void forget() {
    probes.clear();
  }

  /**
   * Returns whether the engine continues such a chat. Fails if the engine does.
   *
   * @param afterSpace whether the template must also keep white space at the end of the answer
   */
  CompletableFuture<Boolean> continues(
      ContinuingEngine engine, Prefill prefill, boolean afterSpace) {
    EngineModel model = engine.model();
    Key key =
        new Key(
            model.ownName(),
            model.weights(),
            Digest.sha256(prefill.probeKey().getBytes(UTF_8)),
            afterSpace);
    Probe probe = new Probe(clock.getAsLong(), new CompletableFuture<>());
    synchronized (this) {
      probes
          .values()
          .removeIf(old ->
              old.continues().isCompletedExceptionally()
                  || probe.startNanos() - old.startNanos() > LIFETIME_NANOS);
      Probe known = probes.putIfAbsent(key, probe);
      if (known != null) {
        return known.continues();
      }
      if (probes.size() > MAX_PROBES) {
        probes.remove(probes.keySet().iterator().next());
      }
    }
    String given = afterSpace ? WORD + "\n" : WORD;
    var _ =
        ask(engine, prefill, "")
            .thenCombine(
                ask(engine, prefill, given),
                (bare, begun) -> isOpen(prefill.sent, bare, begun, given))
            .whenComplete((open, failure) -> {
              if (failure == null) {
                probe.continues().complete(open);
              } else {
                probe.continues().completeExceptionally(failure);
              }
            });
    return probe.continues();
  }

  private static CompletableFuture<byte[]> ask(
      ContinuingEngine engine, Prefill prefill, String answerStart) {
    return new SmallResponse(reply ->
        engine.port().send(false, () -> prefill.probe(answerStart), new Prober(), reply))
        .body;
  }

  private static boolean isOpen(TextApi api, byte[] bare, byte[] begun, String given) {
    int addedTokens = given.equals(WORD) ? 1 : 2;
    // An engine that repeats the given text in its stream would send it to the client twice.
    boolean echoes =
        TextEvent.readAll(api, begun).stream().anyMatch(event -> event.text().startsWith(given));
    return promptTokens(bare) > 0
        && promptTokens(begun) == promptTokens(bare) + addedTokens
        && !echoes;
  }

  private static int promptTokens(byte[] answer) {
    TokenReader tokens = new TokenReader();
    tokens.read(answer);
    return tokens.input();
  }

  /** Many streams may wait for one probe, so it takes the engine's next free slot. */
  private static final class Prober implements Requester {
    @Override
    public String tenant() {
      return "";
    }

    @Override
    public Priority priority() {
      return Priority.INTERACTIVE;
    }

    @Override
    public Prompt prompt() {
      return Prompt.NONE;
    }

    @Override
    public long deadlineNanos() {
      return Long.MAX_VALUE;
    }

    @Override
    public boolean reserve(int bytes) {
      return bytes <= ParserThreads.SMALL_BYTES;
    }

    @Override
    public boolean mayUse(String model) {
      return false;
    }

    @Override
    public Optional<String> checkSite(String site) {
      return Optional.empty();
    }
  }
}
