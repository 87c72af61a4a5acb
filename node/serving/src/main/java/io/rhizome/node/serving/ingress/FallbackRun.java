// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ingress;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.Executor.Cancellable;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.continuation.KeptResponse;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.engine.EnginePaths;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.engine.UnloadRequest;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.RequestStats;
import io.rhizome.node.serving.response.Response;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Asks the models of a name with a fallback in their order, until one begins to answer. Each of
 * them gets an {@link IngressRequest} of its own, so its rights and routes apply. All share the
 * body, the deadline and the tenant's permit, and only one is charged.
 *
 * <pre>
 * event                                        effect
 * a response begins                            it goes to the client; the others are cancelled
 * the first model is away or busy              the next is asked
 * the first model fails in another way         the client gets that error
 * a later model fails before its response      the next is asked
 * a stream has not begun in time               the next is asked too, and the earlier answer wins
 * all have failed, the first without waiting   the first is asked as if it had no fallback
 * all have failed                              the client gets the first model's error
 * </pre>
 *
 * <p>Thread-safe; calls nothing under its lock.
 */
final class FallbackRun implements StreamHandle {
  private static final long NEVER = Long.MAX_VALUE;

  /** After these errors, no holder in reach has begun the request, or it may run again. */
  private static final Set<ErrorCode> AWAY_OR_BUSY =
      EnumSet.of(
          ErrorCode.UNKNOWN_MODEL,
          ErrorCode.UNAVAILABLE,
          ErrorCode.OVERLOADED,
          ErrorCode.FORBIDDEN);

  private final IngressRequest root;
  private final Ingress.Dependencies parts;
  private final IngressBody body;
  private final String asked;
  private final Target first;
  private final FallbackSpec fallback;
  private final long startedNanos;

  /** The models that are loading for a request which another model has answered. */
  private final Set<String> warming;

  private final List<Choice> pending = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();

  /** The number of fallback models that were asked. */
  private int used;

  private @Nullable Choice failedFirst;
  private volatile @Nullable Choice winner;
  private volatile @Nullable EngineRequest message;
  private int wantedChunks;
  private boolean cancelled;
  private boolean ended;

  /**
   * Prepares the run of a request that has been admitted.
   *
   * @param fallback the models that the caller may use; may be empty
   * @param skipped the reason for each model that the caller may not use
   * @param warming shared by all requests of this node
   */
  FallbackRun(
      IngressRequest root,
      IngressBody body,
      FallbackSpec fallback,
      List<String> skipped,
      Set<String> warming) {
    this.root = root;
    this.parts = root.parts;
    this.body = body;
    this.first = root.target();
    this.asked = first.alias().isEmpty() ? first.model() : first.alias();
    this.fallback = fallback;
    this.warming = warming;
    this.startedNanos = parts.runtime().nanos();
    skipped.stream().distinct().forEach(why -> notes.add("; a fallback was skipped: " + why));
  }

  void start() {
    ask(newChoice("", hasHope(0)));
  }

  /** Returns whether a model from that position on may have a holder. */
  private boolean hasHope(int position) {
    return fallback.models().stream()
        .skip(position)
        .anyMatch(
            model -> parts.served().far().mayExist() || !parts.serving().holders(model).isEmpty());
  }

  private synchronized Choice newChoice(String model, boolean givesWay) {
    Choice choice = new Choice(model, givesWay ? fallback.after().toNanos() : NEVER);
    pending.add(choice);
    if (wantedChunks > 0) {
      choice.call.request(wantedChunks);
    }
    return choice;
  }

  /** Returns the request for the next model, or null if none is left. */
  private synchronized @Nullable Choice nextChoice() {
    if (used == fallback.models().size() || cancelled) {
      return null;
    }
    String model = fallback.models().get(used++);
    return newChoice(model, hasHope(used));
  }

  private void ask(Choice choice) {
    choice.call.set(root.ask(choice));
  }

  @Override
  public void request(int chunks) {
    List<Choice> open;
    synchronized (this) {
      wantedChunks = (int) Math.min(Integer.MAX_VALUE, (long) wantedChunks + chunks);
      open = List.copyOf(pending);
    }
    open.forEach(choice -> choice.call.request(chunks));
  }

  @Override
  public void cancel() {
    List<Choice> open;
    synchronized (this) {
      cancelled = true;
      open = List.copyOf(pending);
    }
    open.forEach(choice -> choice.call.cancel());
  }

  /** Ends the search with that choice. Returns false if another has ended it. */
  private boolean settle(Choice chosen) {
    List<Choice> others;
    synchronized (this) {
      if (ended) {
        return false;
      }
      ended = true;
      winner = chosen;
      pending.remove(chosen);
      others = List.copyOf(pending);
      pending.clear();
      pending.add(chosen);
    }
    message = null;
    body.release();
    chosen.timer.cancel();
    others.forEach(Choice::giveUp);
    root.accountFor(chosen.stats);
    return true;
  }

  private boolean begin(Choice chosen) {
    if (!settle(chosen)) {
      chosen.close();
      return false;
    }
    if (!chosen.isFirst()) {
      ServingError cause;
      synchronized (this) {
        cause = failedFirst == null ? null : failedFirst.error;
      }
      boolean busy = cause == null || cause.code() == ErrorCode.OVERLOADED;
      parts
          .serving()
          .counters()
          .addFallback(new RequestCounters.Fallback(asked, chosen.model, busy));
    }
    return true;
  }

  private void onFailedEarly(Choice failed, ServingError error) {
    failed.timer.cancel();
    failed.close();
    Choice next = null;
    Choice last = null;
    synchronized (this) {
      if (ended) {
        return;
      }
      boolean wasNewest = pending.indexOf(failed) == pending.size() - 1;
      pending.remove(failed);
      failed.error = error;
      if (failed.isFirst()) {
        failedFirst = failed;
      } else {
        notes.add(
            "; nor did the fallback '%s' answer: %s".formatted(failed.model, error.message()));
      }
      if (cancelled || endsRequest(failed, error)) {
        last = failed;
      } else if (wasNewest || pending.isEmpty()) {
        next = nextChoice();
      }
      if (last == null && pending.isEmpty()) {
        last = Objects.requireNonNull(failedFirst);
        if (last.maxWaitNanos != NEVER) {
          next = newChoice("", false);
          last = null;
        }
      }
    }
    if (next != null) {
      ask(next);
    } else if (last != null && settle(last)) {
      fail(Objects.requireNonNull(last.error));
    }
  }

  /** A request that a small model cannot take may suit the first, so its error is not final. */
  private boolean endsRequest(Choice failed, ServingError error) {
    boolean hasSentParts = failed.stats.status() != 0;
    return hasSentParts
        || (failed.isFirst()
            ? !AWAY_OR_BUSY.contains(error.code())
            : pending.isEmpty()
                && (error.code() == ErrorCode.MAY_HAVE_RUN
                    || error.code() == ErrorCode.DEADLINE_EXCEEDED));
  }

  private void fail(ServingError error) {
    String more = AWAY_OR_BUSY.contains(error.code()) ? String.join("", notes) : "";
    parts.serving().counters().addFailed(error.code());
    root.response.onFailed(
        new ServingError(
            error.code(),
            error.message() + more,
            error.retryNanos(),
            error.response(),
            error.reasons()));
  }

  private boolean mustLoad() {
    return parts.serving().holders(first.model()).byVersion().isEmpty();
  }

  private void onLate(Choice slow) {
    Choice next;
    synchronized (this) {
      boolean isNewest = !ended && pending.indexOf(slow) == pending.size() - 1;
      next = isNewest ? nextChoice() : null;
    }
    if (next != null) {
      ask(next);
    }
  }

  /** The request for one of the models, and the listener of its response. */
  final class Choice implements ResponseListener {
    final RequestStats stats;

    /** The fallback model; empty for the name's own. */
    final String model;

    /** The longest wait for a holder; {@link Long#MAX_VALUE} if no later model could answer. */
    final long maxWaitNanos;

    private final DeferredCall call = new DeferredCall();
    private volatile Cancellable timer = () -> {};
    private volatile boolean warms;

    /** True once this request has failed, or its response has begun too late. */
    private boolean isOver;

    private @Nullable ServingError error;

    private Choice(String model, long maxWaitNanos) {
      this.model = model;
      this.maxWaitNanos = maxWaitNanos;
      stats = root.stats.forAnotherModel(parts.runtime().nanos() - startedNanos);
    }

    boolean isFirst() {
      return model.isEmpty();
    }

    /** The model that the name stands for. */
    Target first() {
      return first;
    }

    /** The name that the client asked for. */
    String asked() {
      return asked;
    }

    /** Returns the client's request, as this model gets it. A body is read only once. */
    EngineRequest message(StreamBody source) throws MalformedException, RefusedException {
      EngineRequest read = message;
      if (read == null && winner != null) {
        throw new RefusedException(ServingError.cancelled());
      }
      if (read == null) {
        read = source.message();
        message = read;
      }
      Optional<String> storedBy = ResponseOrigin.inRequest(read).map(ResponseOrigin::model);
      if (isFirst()) {
        refuseIf(
            storedBy.filter(fallback.models()::contains).isPresent(),
            "a fallback has stored the response");
        return read;
      }
      refuseIf(
          storedBy.filter(owner -> !owner.equals(model)).isPresent(),
          "another model has stored the response");
      refuseIf(read.continues(), "a stream never changes its model");
      refuseIf(
          UnloadRequest.matches(read) || EnginePaths.convertsTokens(read),
          "the request concerns only the name's own model");
      return read.withModel(model);
    }

    private void refuseIf(boolean condition, String why) throws RefusedException {
      if (condition) {
        throw new RefusedException(ErrorCode.UNAVAILABLE, why);
      }
    }

    /** Asks the next model too if this one's stream has not begun after that time. */
    void expectHeadWithin(long nanos) {
      timer = root.timers.schedule(() -> onLate(this), nanos);
    }

    /**
     * An engine stops a load if its request is cancelled, so a model that loads slowly would never
     * return. One request for such a model therefore runs on until its response begins.
     */
    private void giveUp() {
      timer.cancel();
      warms = isFirst() && mustLoad() && warming.add(first.model());
      boolean hasEnded;
      synchronized (FallbackRun.this) {
        hasEnded = isOver;
      }
      if (!warms || hasEnded) {
        close();
      }
    }

    private void close() {
      boolean warmed;
      synchronized (FallbackRun.this) {
        isOver = true;
        warmed = warms;
        warms = false;
      }
      if (warmed) {
        warming.remove(first.model());
      }
      call.cancel();
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      if (!begin(this)) {
        return;
      }
      Map<String, String> all = new HashMap<>(headers);
      if (!isFirst()) {
        // A client would continue the stream under the name, which may then mean another model.
        all.put(KeptResponse.HEADER, "false");
      }
      root.response.onHead(status, all);
    }

    @Override
    public void onChunk(byte[] bytes) {
      if (equals(winner)) {
        root.response.onChunk(bytes);
      }
    }

    @Override
    public void onCompleted() {
      if (equals(winner)) {
        root.response.onCompleted();
      }
    }

    @Override
    public void onResponse(Response response) {
      if (begin(this)) {
        root.response.onResponse(response);
      } else {
        response.close();
      }
    }

    @Override
    public void onFailed(ServingError failure) {
      if (equals(winner)) {
        parts.serving().counters().addFailed(failure.code());
        root.response.onFailed(failure);
      } else {
        onFailedEarly(this, failure);
      }
    }
  }
}
