// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.mesh.v1.PairingRefusal;
import io.rhizome.node.base.runtime.ClockReading;
import io.rhizome.v1.CodeInfo;
import io.rhizome.v1.CodeInfo.State;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The state of a code that this node has made. Thread-safe; does not block.
 *
 * <p>Many callers may begin an exchange, because that tests no guess. The first that finishes one
 * takes the code, before its guess is tested. All others are refused from then on. If the guess was
 * right, that caller may repeat the exchange, as it must after a crash or a lost response.
 */
final class OpenCode {
  static final Duration LIFETIME = Duration.ofMinutes(10);

  /** Bounds the computing and the memory that strangers can cause with one code. */
  static final int MAX_ATTEMPTS = 16;

  /** A TLS key, and what it wants. */
  record Caller(NodeId key, PairingPurpose purpose) {}

  /** An exchange that waits for the caller's second round. */
  record Attempt(Caller caller, KeyExchange exchange) {}

  final PairingCode code;
  final PairingOffer offer;
  private final ClockReading created;
  private final Map<NodeId, Attempt> attempts = new HashMap<>();
  private int begun;
  private State state = State.OPEN;
  private boolean timeIsUp;
  private String machine = "";

  /** The caller that has taken the one guess. */
  private @Nullable Caller taker;

  private boolean guessConfirmed;

  OpenCode(PairingCode code, PairingOffer offer, ClockReading created) {
    this.code = code;
    this.offer = offer;
    this.created = created;
  }

  /** Counts a caller's attempt, unless it is refused. */
  synchronized PairingRefusal begin(Caller caller, ClockReading now) {
    PairingRefusal refusal = refusal(caller.key(), now);
    if (refusal != PairingRefusal.NOT_REFUSED) {
      return refusal;
    }
    if (taker != null && !taker.equals(caller)) {
      return PairingRefusal.CODE_USED;
    }
    if (begun == MAX_ATTEMPTS) {
      spoil();
      return PairingRefusal.CODE_SPOILED;
    }
    begun++;
    return PairingRefusal.NOT_REFUSED;
  }

  /** Keeps the exchange of an attempt that {@link #begin} has counted. */
  synchronized void keep(Attempt attempt) {
    attempts.put(attempt.caller().key(), attempt);
  }

  /** Gives the one guess to a caller that has begun. Then call {@link #onGuess}. */
  synchronized Optional<Attempt> takeGuess(NodeId key, ClockReading now) {
    Attempt attempt = attempts.remove(key);
    if (attempt == null
        || refusal(key, now) != PairingRefusal.NOT_REFUSED
        || (taker != null && !taker.equals(attempt.caller()))) {
      return Optional.empty();
    }
    taker = attempt.caller();
    return Optional.of(attempt);
  }

  /** Says why the code is not for that key, if it is not. */
  synchronized PairingRefusal refusal(NodeId key, ClockReading now) {
    boolean hasTime = secondsLeft(now) > 0;
    if (state == State.SPOILED) {
      return PairingRefusal.CODE_SPOILED;
    }
    if (taker != null && !(guessConfirmed && taker.key().equals(key))) {
      return PairingRefusal.CODE_USED;
    }
    return hasTime ? PairingRefusal.NOT_REFUSED : PairingRefusal.CODE_EXPIRED;
  }

  synchronized void onGuess(boolean right) {
    if (right) {
      guessConfirmed = true;
    } else {
      spoil();
    }
  }

  private void spoil() {
    attempts.clear();
    if (state == State.OPEN) {
      state = State.SPOILED;
    }
  }

  /** Lets the code expire now. A machine that is already proving it may still get its grant. */
  synchronized void withdraw() {
    timeIsUp = true;
  }

  /** Notes that policy has the token or the key. */
  synchronized void onGranted(PairingPurpose purpose, String name) {
    state = purpose == PairingPurpose.JOIN ? State.JOINED : State.CONNECTED;
    machine = name;
  }

  /** A clock that goes back does not revive a code. */
  private int secondsLeft(ClockReading now) {
    long ageSeconds = now.since(created).toSeconds();
    timeIsUp |= ageSeconds >= LIFETIME.toSeconds();
    return timeIsUp ? 0 : (int) (LIFETIME.toSeconds() - ageSeconds);
  }

  /** Describes the code, without its secret. */
  synchronized CodeInfo describe(ClockReading now) {
    int left = secondsLeft(now);
    return CodeInfo.newBuilder()
        .setId(code.id())
        .setState(state == State.OPEN && left == 0 ? State.EXPIRED : state)
        .setSecondsLeft(state == State.SPOILED ? 0 : left)
        .setMachine(machine)
        .setKeyId(state == State.CONNECTED ? offer.keyId() : "")
        .build();
  }
}
