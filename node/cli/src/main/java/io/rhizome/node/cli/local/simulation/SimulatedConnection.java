// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.PathWatch;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.simulator.mesh.NodePolicy;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A model of the connection over one path: its handshake, and the pings that test it. It has the
 * times of {@code PeerConnection} and {@code Liveness}, and gives the path table the same evidence.
 */
final class SimulatedConnection {
  /** The handshakes of TCP and TLS. */
  private static final int DIRECT_ROUND_TRIPS = 2;

  /** The relays first open the circuit, and connect to each other. */
  private static final int CIRCUIT_ROUND_TRIPS = 4;

  private static final int HANDSHAKE_BYTES = 500;
  private static final Duration HANDSHAKE_TIME = Duration.ofSeconds(2);
  private static final Duration CIRCUIT_TIME = Duration.ofSeconds(3);
  private static final Duration METERED_PING_TIME = Duration.ofSeconds(1);
  private static final Duration DEAD_TIME = Duration.ofSeconds(5);
  private static final Duration REPLACED_DEAD_TIME = Duration.ofSeconds(3);
  private static final long PING_NANOS = Duration.ofMillis(50).toNanos();
  private static final long QUIET_NANOS = Duration.ofMillis(200).toNanos();
  private static final long KEEPALIVE_NANOS = Duration.ofSeconds(10).toNanos();
  private static final long IDLE_NANOS = Duration.ofMinutes(5).toNanos();

  private enum State {
    OPENING,
    READY,
    PINGED,
    STALLED,
    CLOSED
  }

  final PeerPath path;
  private final SimulatedPaths paths;
  private final NodePolicy.Host host;
  private final Consumer<PathFault> failed;
  private final long madeNanos;
  private final Set<SimulatedCall> calls = new LinkedHashSet<>();
  private State state = State.OPENING;

  /**
   * The time of the last bytes from the peer, or of a later call that found the connection idle.
   */
  private long silentSinceNanos;

  private long pingedNanos;

  SimulatedConnection(SimulatedPaths paths, PeerPath path, Consumer<PathFault> failed) {
    this.paths = paths;
    this.host = paths.host;
    this.path = path;
    this.failed = failed;
    madeNanos = host.nowNanos();
  }

  /** Runs the handshake, unless the connection counts as made before the run. */
  void open(boolean warm, Runnable opened) {
    shakeHands(warm ? 0 : path.isDirect() ? DIRECT_ROUND_TRIPS : CIRCUIT_ROUND_TRIPS, opened);
    host.after(
        link().allow(path.isDirect() ? HANDSHAKE_TIME : CIRCUIT_TIME).toNanos(),
        () -> {
          if (state == State.OPENING) {
            fail(PathFault.UNREACHABLE);
          }
        });
  }

  private void shakeHands(int roundTrips, Runnable opened) {
    if (roundTrips > 0) {
      echo(HANDSHAKE_BYTES, () -> shakeHands(roundTrips - 1, opened));
    } else {
      onRead();
      List.copyOf(calls).forEach(SimulatedCall::onReady);
      opened.run();
    }
  }

  private void echo(int bytes, Runnable answered) {
    Runnable arrive =
        () -> {
          if (!isClosed()) {
            answered.run();
          }
        };
    host.echo(
        paths.relays(path),
        path.peer(),
        bytes,
        () -> !isClosed(),
        arrive,
        () -> fail(PathFault.REFUSED));
  }

  void add(SimulatedCall call) {
    if (calls.isEmpty()) {
      silentSinceNanos = host.nowNanos();
    } else if (silentNanos() > QUIET_NANOS) {
      onQuiet();
    }
    calls.add(call);
    if (state != State.OPENING) {
      call.onReady();
    }
  }

  /** Tests the path if a call is given up in a silence. */
  void remove(SimulatedCall call) {
    if (calls.remove(call) && silentNanos() > PING_NANOS && silentNanos() > answerNanos()) {
      ping();
    }
  }

  void onAnswer() {
    onRead();
    if (paths.table.onAnswered(host.nowNanos(), path, madeNanos)) {
      paths.reviewSoon();
    }
    long sentNanos = host.nowNanos();
    RelayPath relayPath = paths.table.startTiming(sentNanos, path);
    if (relayPath != null) {
      echo(
          0,
          () ->
              paths
                  .table
                  .relayPaths()
                  .onTimed(
                      host.nowNanos(), host.membership(), relayPath, host.nowNanos() - sentNanos));
    }
  }

  private void onRead() {
    if (state == State.STALLED) {
      paths.table.onPingAnswered(host.nowNanos(), path, pingedNanos);
      paths.reviewSoon();
    }
    state = State.READY;
    silentSinceNanos = host.nowNanos();
  }

  /** Pings the peer, unless bytes arrive within the time that an answer takes. */
  void onQuiet() {
    long sinceNanos = silentSinceNanos;
    host.after(
        answerNanos(),
        () -> {
          if (silentSinceNanos == sinceNanos) {
            ping();
          }
        });
  }

  private void ping() {
    if (state != State.READY) {
      return;
    }
    long sentNanos = host.nowNanos();
    state = State.PINGED;
    pingedNanos = sentNanos;
    paths.table.onPinged(sentNanos, path, answerNanos());
    echo(0, this::onRead);
    host.after(
        answerNanos(),
        () -> {
          if (state == State.PINGED && pingedNanos == sentNanos) {
            state = State.STALLED;
            paths.onFailed(path, PathFault.SILENT);
          }
        });
  }

  /** Lets waiting calls move, and closes the connection if it is dead or unused. */
  void review() {
    if (state == State.STALLED || state == State.OPENING) {
      List.copyOf(calls).forEach(SimulatedCall::offerBetterPath);
    }
    if (state == State.STALLED) {
      Duration limit =
          paths.table.trust(path) == PathWatch.Trust.REPLACED ? REPLACED_DEAD_TIME : DEAD_TIME;
      if (host.nowNanos() - pingedNanos > link().allow(limit).toNanos()) {
        close();
      }
    } else if (calls.isEmpty() && silentNanos() > IDLE_NANOS) {
      close();
    } else if (!calls.isEmpty() && silentNanos() > KEEPALIVE_NANOS) {
      ping();
    }
  }

  void fail(PathFault fault) {
    if (!isClosed()) {
      failed.accept(fault);
      close();
    }
  }

  private void close() {
    state = State.CLOSED;
    List.copyOf(calls).forEach(SimulatedCall::onClosed);
  }

  boolean isInUse() {
    return !calls.isEmpty();
  }

  boolean isStalled() {
    return state == State.STALLED;
  }

  boolean isClosed() {
    return state == State.CLOSED;
  }

  /** True if the connection has stalled, while its path works again. */
  boolean isOutdated() {
    return isStalled() && paths.table.hasWorkedSince(path, pingedNanos);
  }

  private long silentNanos() {
    return host.nowNanos() - silentSinceNanos;
  }

  private long answerNanos() {
    LinkProfile link = link();
    return link.isMetered() || link.rttNanos() == 0
        ? link.allow(METERED_PING_TIME).toNanos()
        : PING_NANOS + 2 * link.rttNanos();
  }

  private LinkProfile link() {
    return paths.table.link(host.nowNanos(), path.peer());
  }
}
