// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.prompts;

import io.rhizome.scheduler.Load;
import io.rhizome.scheduler.Prefill;

/**
 * A holder's estimate of what its engines have cached for one model: the prompts that they served,
 * discounted by {@link Retention}. Thread-safe.
 */
public final class EngineCache {
  /** The memory of {@link #typicalBytes}, the same as that of the service time. */
  private static final double MEMORY = 0.95;

  /** A smaller share of a prompt is lost in the difference between bytes and tokens. */
  private static final double MIN_OBSERVED_SHARE = 0.2;

  private final PrefixIndex index;
  private final int scope;
  private final Retention retention = new Retention();

  /** The sum of all uncached bytes so far. It is the clock by which prefixes age. */
  private long prefilledBytes;

  private double typicalBytes;
  private double typicalWeight;

  /** The requests that have no first token yet, and the sum of their uncached bytes. */
  private int waiting;

  private long waitingBytes;

  /** Creates an empty estimate that keeps its prefixes in {@code index}. */
  public EngineCache(PrefixIndex index, String model) {
    this.index = index;
    this.scope = model.hashCode();
  }

  /** Returns what this holder tells an entry node about a prompt. */
  public synchronized CacheReport report(Prompt prompt) {
    return new CacheReport(new Turn(prompt, false).cachedBytes(), (int) typicalBytes);
  }

  /** Begins to follow a request that goes to an engine with the given load. */
  public synchronized Turn begin(Prompt prompt, Load load) {
    Turn turn = new Turn(prompt, load.queueNanos() == 0);
    turn.setWaiting(!prompt.isEmpty());
    return turn;
  }

  /** Corrects a load, whose queue assumes typical prompts, by the sizes of those that do wait. */
  public synchronized Load weigh(Load load) {
    if (waiting == 0 || typicalWeight == 0 || load.serviceNanos() == 0) {
      return load;
    }
    double nanosPerByte = new Prefill(0, 0, (long) typicalBytes).nanosPerByte(load.serviceNanos());
    // An engine that prefills side by side reports less queue than the sum of its prefills.
    double serialShare = Math.min(1, load.queueNanos() / ((double) waiting * load.serviceNanos()));
    double extraBytes = waitingBytes - waiting * typicalBytes;
    double queueNanos = load.queueNanos() + serialShare * extraBytes * nanosPerByte;
    return new Load(load.inFlight(), load.limit(), Math.round(queueNanos), load.serviceNanos());
  }

  /** One request at the engine, with the prefix that was known when it arrived. */
  public final class Turn {
    private final Prompt prompt;

    /** True if the request did not queue, so that it counts for the service time. */
    private final boolean timed;

    /** The class of age of the prefix's end, which is its oldest part, and that part's size. */
    private int oldestClass;

    private int oldestBytes;

    /** The bytes that are expected in the cache, before the oldest part and in all. */
    private double youngerCachedBytes;

    private double cachedBytes;

    private boolean isWaiting;

    private Turn(Prompt prompt, boolean timed) {
      this.prompt = prompt;
      this.timed = timed;
      long[] stamps = index.match(scope, prompt);
      for (int i = 0; i < stamps.length; i++) {
        if (i == 0 || stamps[i] != stamps[i - 1]) {
          enterClass(Retention.classOf(prefilledBytes - stamps[i]));
        }
        int blockBytes = Prompt.prefixBytes(i + 1) - Prompt.prefixBytes(i);
        oldestBytes += blockBytes;
        cachedBytes += blockBytes * retention.keptShare(oldestClass);
      }
    }

    private void enterClass(int ageClass) {
      if (ageClass != oldestClass) {
        oldestClass = ageClass;
        oldestBytes = 0;
        youngerCachedBytes = cachedBytes;
      }
    }

    private int cachedBytes() {
      return (int) cachedBytes;
    }

    private void setWaiting(boolean now) {
      if (now != isWaiting) {
        int change = now ? 1 : -1;
        waiting += change;
        waitingBytes += (long) change * (prompt.bytes() - cachedBytes());
        isWaiting = now;
      }
    }

    /** Records that the request has ended, in whatever way. May be called more than once. */
    public void onEnded() {
      synchronized (EngineCache.this) {
        setWaiting(false);
      }
    }

    /** Records that the engine has begun a successful answer, and so has the prompt. */
    public void onFirstToken() {
      if (prompt.isEmpty()) {
        return;
      }
      synchronized (EngineCache.this) {
        setWaiting(false);
        int uncachedBytes = prompt.bytes() - cachedBytes();
        prefilledBytes += uncachedBytes;
        index.add(scope, prompt, prefilledBytes);
        if (timed) {
          typicalWeight = typicalWeight * MEMORY + 1;
          typicalBytes += (uncachedBytes - typicalBytes) / typicalWeight;
        }
      }
    }

    /** True if {@link #onCachedShare} would learn from the engine's count of cached tokens. */
    public boolean isInformative() {
      return oldestBytes > MIN_OBSERVED_SHARE * prompt.bytes();
    }

    /** Records the share of the prompt's tokens that the engine reported as cached. */
    public void onCachedShare(double share) {
      if (isInformative()) {
        synchronized (EngineCache.this) {
          double oldestCachedBytes = share * prompt.bytes() - youngerCachedBytes;
          retention.observe(oldestClass, oldestCachedBytes / oldestBytes);
        }
      }
    }
  }
}
