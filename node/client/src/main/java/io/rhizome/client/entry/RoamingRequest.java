// SPDX-License-Identifier: Apache-2.0
package io.rhizome.client.entry;

import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Takes one request from entry to entry until an answer begins. Thread-safe.
 *
 * <ul>
 *   <li>A request that reached no node is sent again.
 *   <li>A repeatable request is also sent again if its entry fails or falls silent, and once if its
 *       entry reports that it cannot serve it.
 *   <li>An answer that has begun goes on at another entry if its {@link Exchange} can continue it.
 *       It waits for an entry that is busy, since all streams of the lost one arrive there at once.
 *   <li>A request about a job goes from site to site until one knows the job.
 * </ul>
 *
 * @param <C> the connection to one entry
 */
public final class RoamingRequest<C> {
  private static final int MAX_ATTEMPTS = 6;

  /** How long a request waits for an entry. It covers a change of networks. */
  private static final long WAIT_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** The pause before a busy entry is asked again for the rest of an answer. */
  private static final long BUSY_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A protocol's side of the request. Its methods are called one at a time and must not block. */
  public interface Exchange<C> {
    /** Sends the request, and reports what becomes of it to the attempt. */
    void send(C connection, RoamingRequest<C>.Attempt attempt);

    /** Returns whether the request can be sent again, which needs its whole body. */
    boolean isBuffered();

    /** Returns whether the request may run twice, given the models whose requests must not. */
    boolean isRepeatable(List<String> unrepeatableModels);

    /**
     * Is called when the entry is lost during its answer. Returns true if {@link #send} asks for
     * the rest of that answer from now on.
     */
    default boolean continueAnswer() {
      return false;
    }

    /** Is called several times a second while the request waits for an entry. */
    default void onWaiting() {}

    /** Ends the request, or its answer if that has begun. */
    void fail(Failure failure, String message);
  }

  /** The ways in which a request fails without a whole answer. */
  public enum Failure {
    /** The client may send the request again. */
    UNAVAILABLE,
    /** The request may have run, and must not run twice. */
    MAY_HAVE_RUN
  }

  /** What the beginning of an answer says. */
  public enum Verdict {
    /** The client gets this answer. */
    FINAL,
    /** The entry cannot serve the request, but another might. */
    UNAVAILABLE,
    /** The entry has no room for the request now. */
    BUSY,
    /** The entry's site does not have the job. */
    UNKNOWN_JOB
  }

  private final EntryDriver<C> driver;
  private final Exchange<C> exchange;
  private final Set<String> sitesWithoutJob = new HashSet<>();
  private @Nullable Entry refusedBy;
  private @Nullable Attempt attempt;
  private int losses;
  private long waitingSinceNanos = System.nanoTime();
  private long notBeforeNanos = waitingSinceNanos;

  /** A busy entry is asked again until this time. It lies ahead only after an answer broke off. */
  private long busyUntilNanos = waitingSinceNanos;

  private boolean ended;

  private RoamingRequest(EntryDriver<C> driver, Exchange<C> exchange) {
    this.driver = driver;
    this.exchange = exchange;
  }

  /** Starts a request, and returns the action that cancels it. */
  public static <C> Runnable start(EntryDriver<C> driver, Exchange<C> exchange) {
    RoamingRequest<C> request = new RoamingRequest<>(driver, exchange);
    driver.execute(() -> {
      driver.add(request);
      request.sendIfWaiting();
    });
    return () -> driver.execute(request::end);
  }

  /** One sending of the request. Reports after its end are ignored. Thread-safe. */
  public final class Attempt {
    private final Entry entry;
    private Runnable cancel = () -> {};
    private boolean answering;

    private Attempt(Entry entry) {
      this.entry = entry;
    }

    public Entry entry() {
      return entry;
    }

    /** Sets the action that aborts this attempt. Call it within {@link Exchange#send}. */
    public void cancelWith(Runnable action) {
      cancel = action;
    }

    /** Reports the beginning of an answer. Runs {@code deliver} if the client is to get it. */
    public void onAnswer(Verdict verdict, Runnable deliver) {
      ifCurrent(() -> {
        driver.onHeard(entry);
        long nowNanos = System.nanoTime();
        if (verdict == Verdict.BUSY && nowNanos - busyUntilNanos < 0) {
          notBeforeNanos = nowNanos + BUSY_PAUSE_NANOS;
          sendAgain();
        } else if (movesOn(entry, verdict)) {
          sendAgain();
        } else if (verdict == Verdict.UNKNOWN_JOB && !unaskedSites().isEmpty()) {
          fail(
              Failure.UNAVAILABLE,
              "no site that answers has this job, and these do not answer: " + unaskedSites());
        } else {
          answering = true;
          deliver.run();
        }
      });
    }

    /** Reports more bytes of the answer. */
    public void onProgress() {
      ifCurrent(() -> driver.onHeard(entry));
    }

    /** Reports that the whole answer was delivered. */
    public void onComplete() {
      ifCurrent(() -> {
        cancel = () -> {};
        end();
      });
    }

    /** Reports that no connection could be made, so the request has reached no node. */
    public void onUnsent(String reason) {
      ifCurrent(() -> {
        driver.onUnreachable(entry, reason);
        onLost(false, reason);
      });
    }

    /** Reports that the connection broke. */
    public void onBroken(String reason) {
      ifCurrent(() -> onLost(true, reason));
    }

    private void ifCurrent(Runnable task) {
      driver.execute(() -> {
        if (this.equals(attempt)) {
          task.run();
        }
      });
    }

    private void onLost(boolean sent, String reason) {
      String what = "entry %s was lost (%s)".formatted(entry, reason);
      if (answering && isRepeatable() && exchange.continueAnswer()) {
        refusedBy = null;
        busyUntilNanos = System.nanoTime() + WAIT_NANOS;
        sendAgain();
      } else if (answering) {
        fail(Failure.UNAVAILABLE, what + " during its answer");
      } else if (sent && !isRepeatable()) {
        fail(Failure.MAY_HAVE_RUN, what + "; the request may have run, and was not sent again");
      } else if (!exchange.isBuffered() || ++losses >= MAX_ATTEMPTS) {
        fail(Failure.UNAVAILABLE, what + "; send the request again");
      } else {
        sendAgain();
      }
    }
  }

  private boolean isRepeatable() {
    return exchange.isRepeatable(driver.unrepeatableModels());
  }

  /** Notes an entry's refusal, and returns whether another entry is to be asked. */
  private boolean movesOn(Entry entry, Verdict verdict) {
    if (verdict == Verdict.UNKNOWN_JOB) {
      sitesWithoutJob.add(driver.site(entry));
      return exchange.isBuffered() && next().isPresent();
    }
    if (verdict != Verdict.UNAVAILABLE
        || refusedBy != null
        || !exchange.isBuffered()
        || !isRepeatable()) {
      return false;
    }
    refusedBy = entry;
    return next().filter(other -> !driver.isSameNode(other, entry)).isPresent();
  }

  private List<String> unaskedSites() {
    return driver.sites().stream().filter(site -> !sitesWithoutJob.contains(site)).toList();
  }

  /** After a refusal, prefers another site: the entry's own site may be cut off from the mesh. */
  private Optional<Entry> next() {
    Entry refused = refusedBy;
    Optional<Entry> any = driver.best((entry, site) -> !sitesWithoutJob.contains(site));
    if (refused == null) {
      return any;
    }
    Set<String> avoided = new HashSet<>(sitesWithoutJob);
    avoided.add(driver.site(refused));
    return driver
        .best((entry, site) -> !avoided.contains(site))
        .or(() ->
            driver.best((entry, site) ->
                !driver.isSameNode(entry, refused) && !sitesWithoutJob.contains(site)))
        .or(() -> any);
  }

  private void sendAgain() {
    endAttempt();
    waitingSinceNanos = System.nanoTime();
    sendIfWaiting();
  }

  void sendIfWaiting() {
    if (ended
        || attempt != null
        || (System.nanoTime() - notBeforeNanos < 0 && !driver.isClosed())) {
      return;
    }
    Entry entry = next().orElse(null);
    if (entry != null) {
      Attempt begun = new Attempt(entry);
      attempt = begun;
      try {
        exchange.send(driver.begin(entry), begun);
      } catch (RuntimeException e) {
        fail(Failure.UNAVAILABLE, "the request cannot be sent to %s: %s".formatted(entry, e));
      }
    } else if (driver.isClosed() || System.nanoTime() - waitingSinceNanos > WAIT_NANOS) {
      fail(Failure.UNAVAILABLE, "no entry node answers: " + driver.lastFailure());
    } else {
      exchange.onWaiting();
    }
  }

  void onSilent(Entry entry) {
    Attempt open = attempt;
    if (open != null
        && open.entry.equals(entry)
        && !open.answering
        && exchange.isBuffered()
        && isRepeatable()) {
      open.onLost(true, "it fell silent");
    }
  }

  void onDisconnected(Entry entry) {
    Attempt open = attempt;
    if (open != null && open.entry.equals(entry)) {
      open.onLost(true, "it does not answer");
    }
  }

  private void fail(Failure failure, String message) {
    exchange.fail(failure, message);
    end();
  }

  private void end() {
    ended = true;
    endAttempt();
    driver.remove(this);
  }

  private void endAttempt() {
    Attempt open = attempt;
    attempt = null;
    if (open != null) {
      driver.end(open.entry);
      open.cancel.run();
    }
  }
}
