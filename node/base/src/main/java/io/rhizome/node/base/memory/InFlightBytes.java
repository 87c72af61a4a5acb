// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.memory;

import io.netty.util.internal.PlatformDependent;
import io.rhizome.node.executor.Headroom;
import io.rhizome.node.protocol.Reasons;
import java.util.Comparator;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The shared memory budget for requests, responses and uploads. An eighth is reserved for small
 * messages. A reservation must also fit the {@link Headroom} of the process. Thread-safe; blocks
 * only for a collection of garbage.
 *
 * <p>If the budget is exhausted, stalled clients are evicted first, then the newest partly received
 * requests. Complete requests and the oldest partial one therefore make progress, however many
 * clients are sending.
 */
public final class InFlightBytes {
  /** A client is stalled if it sends less than {@link #PROGRESS_BYTES} in this time. */
  private static final long STALL_NANOS = 2_000_000_000L;

  private static final long PROGRESS_BYTES = 64 << 10;

  private static final long SMALL_BYTES = 64 << 10;
  private static final long SHARE_OF_SMALL = 8;

  /** Messages may take this much together even if the process has next to no memory left. */
  private static final long UNCHECKED_BYTES = 4 << 20;

  /** The additional time that a client gets to read each response byte: 1 MB/s. */
  private static final long NANOS_PER_BYTE = 1_000;

  private final long limit;

  /** The size up to which a hold is never evicted. */
  private final long keptBytes;

  private final LongSupplier clock;
  private final BooleanSupplier scarce;
  private final Supplier<Headroom> headroom;
  private final AtomicLong held = new AtomicLong();
  private final AtomicLong arrivals = new AtomicLong();

  /** Holds that can be evicted; small ones are left out. */
  private final Set<Hold> evictable = ConcurrentHashMap.newKeySet();

  /** Holds that wait for memory, in FIFO order. */
  private final Queue<Hold> waitQueue = new ConcurrentLinkedQueue<>();

  /**
   * Creates a budget of {@code limit} bytes.
   *
   * @param clock monotonic time in nanoseconds
   */
  public InFlightBytes(long limit, LongSupplier clock) {
    this(limit, clock, InFlightBytes::areBuffersScarce);
  }

  /**
   * Creates a budget of {@code limit} bytes.
   *
   * @param scarce true while connection buffers are so scarce that all reservations must fail
   */
  InFlightBytes(long limit, LongSupplier clock, BooleanSupplier scarce) {
    this(limit, clock, scarce, Headroom::current, SMALL_BYTES);
  }

  /** Creates a budget for unknown callers, who lose even small holds if they stall. */
  public static InFlightBytes forUnknownCallers(long limit, LongSupplier clock) {
    return new InFlightBytes(limit, clock, InFlightBytes::areBuffersScarce, Headroom::current, 0);
  }

  InFlightBytes(
      long limit,
      LongSupplier clock,
      BooleanSupplier scarce,
      Supplier<Headroom> headroom,
      long keptBytes) {
    this.headroom = headroom;
    this.keptBytes = keptBytes;
    this.limit = limit;
    this.clock = clock;
    this.scarce = scarce;
  }

  /**
   * Connection buffers can use more memory than is counted here. Small HTTP/2 frames take many
   * times their size, and response buffers stay allocated until the client has read them.
   */
  private static boolean areBuffersScarce() {
    return PlatformDependent.usedDirectMemory() > PlatformDependent.maxDirectMemory() / 4 * 3;
  }

  /** The size of the budget. */
  public long limit() {
    return limit;
  }

  /** Returns whether a large message is being received, parsed or sent. */
  boolean hasLargeTransfer() {
    return !evictable.isEmpty();
  }

  /** The number of bytes held. */
  public long held() {
    return held.get();
  }

  /** Returns an empty reservation for a fully received request, which is never evicted. */
  public Hold hold() {
    return holdBeside(0);
  }

  /**
   * Like {@link #hold}, for a request that has that many bytes in another reservation. Those do not
   * count as a second holder, so a request never waits for itself.
   */
  public Hold holdBeside(long bytes) {
    return new Hold(0, null, bytes);
  }

  /**
   * Returns an empty reservation for data that a client is still sending.
   *
   * @param onEvicted aborts the transfer on eviction; called at most once, on any thread
   */
  public Hold receiving(Runnable onEvicted) {
    return new Hold(arrivals.incrementAndGet(), onEvicted, 0);
  }

  /** Returns an empty reservation for a response, which is evicted only if the client stalls. */
  public Hold sending(Runnable onEvicted) {
    return new Hold(0, onEvicted, 0);
  }

  private Optional<Hold> victim(Hold requester) {
    long now = clock.getAsLong();
    return evictable.stream()
        .filter(hold -> hold != requester)
        .filter(hold -> hold.isStalled(now) || hold.number > requester.number)
        .max(
            Comparator.comparing((Hold hold) -> hold.isStalled(now))
                .thenComparingLong(h -> h.number));
  }

  /** The memory reserved for one request, response or upload. Thread-safe. */
  public final class Hold {
    private static final long CLOSED = -1;

    private final AtomicLong bytes = new AtomicLong();

    /** The arrival order; 0 once the request is fully received. */
    private volatile long number;

    private final @Nullable Runnable onEvicted;
    private final long besideBytes;
    private volatile Headroom.@Nullable Shortage shortage;
    private volatile boolean waiting;
    private volatile long stalledNanos;
    private long moved;

    /** True once it has been evictable. Most holds never are, and so need no hash code. */
    private volatile boolean wasEvictable;

    private Hold(long number, @Nullable Runnable onEvicted, long besideBytes) {
      this.besideBytes = besideBytes;
      this.number = number;
      this.onEvicted = onEvicted;
      if (number != 0) {
        awaitClient(0);
      }
    }

    /**
     * Reserves more bytes. Returns false, leaving the reservation unchanged, if they do not fit.
     */
    public boolean grow(long more) {
      return grow(more, false);
    }

    private boolean grow(long more, boolean waits) {
      shortage = null;
      if (scarce.getAsBoolean()) {
        return false;
      }
      long own = bytes.get();
      while (own == CLOSED || !tryGrow(own, more, waits)) {
        Optional<Hold> victim = own == CLOSED ? Optional.empty() : victim(this);
        if (victim.isEmpty()) {
          return false;
        }
        victim.get().evict();
      }
      long before = bytes.getAndUpdate(have -> have == CLOSED ? CLOSED : have + more);
      if (before == CLOSED) {
        held.addAndGet(-more);
        return false;
      }
      if (onEvicted != null && before <= keptBytes && before + more > keptBytes) {
        wasEvictable = true;
        evictable.add(this);
      }
      return true;
    }

    /** Like {@link #grow}, but in FIFO order. After false, the caller must retry soon. */
    public boolean growInTurn(long more) {
      if (!waitQueue.contains(this)) {
        waitQueue.add(this);
      }
      boolean grown = waitQueue.peek() == this && grow(more, true);
      if (grown || bytes.get() == CLOSED) {
        waitQueue.remove(this);
      }
      return grown;
    }

    /**
     * Reserves {@code more} in addition to {@code own}. The only holder may exceed the budget, but
     * not the memory of the process. A caller that waits has only an estimate, and no way to fail.
     */
    private boolean tryGrow(long own, long more, boolean waits) {
      long most = own + more <= SMALL_BYTES ? limit : limit - limit / SHARE_OF_SMALL;
      long before = held.getAndAdd(more);
      long others = Math.max(0, before - own - besideBytes);
      boolean fits = others == 0 || before + more <= most;
      // Small messages are checked together, each time their sum has grown by a step.
      if (fits
          && (waits ? others : before + more) > UNCHECKED_BYTES
          && (before + more) / Headroom.MIN_BYTES != before / Headroom.MIN_BYTES) {
        shortage = headroom.get().admit(more, others);
        fits = shortage == null;
      }
      if (!fits) {
        held.addAndGet(-more);
      }
      return fits;
    }

    /** Returns whether the last reservation failed although no other request has memory. */
    public boolean canNeverFit() {
      Headroom.Shortage last = shortage;
      return last != null && last.lasting();
    }

    /** The error message for a failed reservation. */
    public String refusal() {
      Headroom.Shortage last = shortage;
      if (last == null) {
        return Reasons.MEMORY_FULL_TEXT + " of the " + limit + " bytes that this node gives them";
      }
      return last.lasting()
          ? last.message()
          : Reasons.MEMORY_FULL_TEXT + " of this node's free memory; try again later";
    }

    /** The size of the reservation. */
    public long bytes() {
      return Math.max(0, bytes.get());
    }

    /** Releases part of the reservation. */
    public void shrink(long less) {
      if (bytes.getAndUpdate(have -> have == CLOSED ? CLOSED : have - less) != CLOSED) {
        held.addAndGet(-less);
      }
    }

    /** Records bytes received from the client. Must not be called concurrently. */
    public void received(long count) {
      moved += count;
      if (moved >= PROGRESS_BYTES) {
        moved = 0;
        awaitClient(0);
      }
    }

    /** Restarts the stall timer, with extra time for the client to read {@code count} bytes. */
    public void awaitClient(long count) {
      stalledNanos = clock.getAsLong() + STALL_NANOS + NANOS_PER_BYTE * count;
      waiting = true;
    }

    /** Stops the stall timer after the client has read all data. */
    public void onClientRead() {
      waiting = false;
    }

    /** Marks the request as fully received and stops the stall timer. */
    public void arrived() {
      number = 0;
      waiting = false;
    }

    /** Releases all bytes and rejects further growth. Idempotent. */
    public void close() {
      long had = bytes.getAndSet(CLOSED);
      if (had != CLOSED) {
        held.addAndGet(-had);
      }
      endEvictable();
      waitQueue.remove(this);
    }

    /** Releases all bytes. Idempotent. */
    public void release() {
      endEvictable();
      long had = bytes.getAndUpdate(have -> have == CLOSED ? CLOSED : 0);
      if (had != CLOSED) {
        held.addAndGet(-had);
      }
    }

    private void endEvictable() {
      if (wasEvictable) {
        evictable.remove(this);
      }
    }

    private boolean isStalled(long now) {
      return waiting && now - stalledNanos > 0;
    }

    private void evict() {
      boolean open = bytes.get() != CLOSED;
      close();
      if (open && onEvicted != null) {
        onEvicted.run();
      }
    }
  }
}
