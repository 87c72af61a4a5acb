// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PathRanking;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.node.mesh.paths.PeerPaths;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The paths of one call, by the ranking at each attempt. This is the one place that checks whether
 * policy lets the data of a call pass through a relay. Thread-safe.
 */
final class CallPaths implements FailoverCall.Paths {
  private static final Status NO_PATH =
      Status.UNAVAILABLE.withDescription("no path leads to the node");

  /** Bounds the new connections of a call on paths that have not failed it. */
  private static final int MAX_MOVES = 3;

  /** Bounds the wait for a path whose firewall spares only older connections. */
  private static final int MAX_REOPENINGS = 3;

  private final PathDriver driver;
  private final NodeId peer;
  private final Lane lane;
  private final CallOptions options;
  private final AttemptPath attempt;
  private final RelayRule rule;
  private final List<PeerPath> tried = new ArrayList<>(2);
  private Status whyNone = NO_PATH;
  private int moves;

  /** True if the latest ranking took its first path from the lists of links. */
  private boolean followsPath;

  /** The first direct path on which the peer's host did not answer at all. */
  private @Nullable PeerPath unanswered;

  /** The start of the latest unanswered attempt on that path, until the path is reopened. */
  private OptionalLong unansweredSinceNanos = OptionalLong.empty();

  private int reopenings;

  /** True once a reset has given a path a second try. */
  private boolean retriedAfterReset;

  /** The connection of the latest attempt, and the time at which the attempt began. */
  private @Nullable PeerConnection connection;

  private long startedNanos;

  /** The action that the connection has for this call, until the call's answer begins. */
  private @Nullable Runnable move;

  CallPaths(
      PathDriver driver,
      NodeId peer,
      Lane lane,
      CallOptions options,
      AttemptPath attempt,
      RelayRule rule) {
    this.driver = driver;
    this.peer = peer;
    this.lane = lane;
    this.options = options;
    this.attempt = attempt;
    this.rule = rule;
  }

  @Override
  public synchronized @Nullable Channel next(Runnable onBetterPath) {
    stopWaiting();
    long nowNanos = driver.nanos();
    int triedBefore = tried.size();
    for (PeerPath path : ranked(nowNanos)) {
      if (!tried.contains(path)
          && isAllowed(path)
          && (path.isDirect() || countCircuits() <= PathRanking.MAX_RELAYS)) {
        tried.add(path);
        PeerConnection made =
            driver.pool().choose(nowNanos, path, lane, options.getOption(MeshChannels.UNSHARED));
        if (made != null) {
          connection = made;
          attempt.onConnection(made);
          if (!path.isDirect()) {
            path.relays(driver.view().self()).forEach(attempt::onRelay);
          }
          startedNanos = nowNanos;
          move =
              () -> {
                onBetterPath.run();
                // A call that moves counts too, since a new circuit takes eight round trips.
                if (made.isStalled(driver.nanos())) {
                  attempt.onStalled(path);
                }
              };
          made.addWaiting(nowNanos, move);
          return made.channel();
        }
      }
    }
    // A settled path comes alone. If its relay has just left, the other paths get their turn.
    return tried.size() > triedBefore || reopenCrowdedPath(nowNanos) ? next(onBetterPath) : null;
  }

  /**
   * Allows another try of a path whose connection timed out while others on it got bytes. Its link
   * may have become slower than its last measurement says.
   */
  private boolean reopenCrowdedPath(long nowNanos) {
    if (unansweredSinceNanos.isEmpty() || reopenings == MAX_REOPENINGS) {
      return false;
    }
    long waitedNanos = nowNanos - unansweredSinceNanos.getAsLong();
    unansweredSinceNanos = OptionalLong.empty();
    reopenings++;
    return driver.pool().all().stream()
            .anyMatch(other ->
                other.path().equals(unanswered) && other.silentNanos(nowNanos) < waitedNanos)
        && tried.remove(unanswered);
  }

  private long countCircuits() {
    return tried.stream().filter(path -> !path.isDirect()).count();
  }

  /**
   * If the peer's host ignores connections while it answers gossip, the call goes around before any
   * probe has ended. On a metered link, gossip's last answer may be too old for that.
   */
  private List<PeerPath> ranked(long nowNanos) {
    MembershipView view = driver.view();
    Member member = view.members().get(peer);
    if (member == null
        || (options.getOption(MeshChannels.IMPATIENT)
            && (PeerPaths.seemsDown(member) || driver.table().isBlocked(peer)))) {
      return List.of();
    }
    Predicate<NodeId> mayRelay = relay -> checkRelay(view, relay) == null;
    PeerPath settled =
        tried.isEmpty()
                && connection == null
                && !attempt.isRetry()
                && !options.getOption(MeshChannels.DIRECT_ONLY)
            ? driver.table().settledPath(nowNanos, view, member, mayRelay)
            : null;
    if (settled != null) {
      followsPath = true;
      return List.of(settled);
    }
    PathRanking ranking = driver.table().ranking(nowNanos, view, member, mayRelay);
    followsPath = ranking.relayPaths().lead();
    List<PeerPath> paths =
        attempt.isRetry()
            ? ranking.toRetry(this::isAvoided)
            : ranking.relayPaths().paths().isEmpty()
                ? driver.table().toTry(nowNanos, view, member)
                : ranking.toTry();
    if (options.getOption(MeshChannels.DIRECT_ONLY)) {
      return paths.get(0).isDirect()
          ? paths.stream().filter(PeerPath::isDirect).toList()
          : ranking.direct();
    }
    return unanswered != null
            && !member.relaying().dialsOutOnly()
            && PeerPaths.hasAnswered(member)
            && !driver.table().isMetered(peer)
            && !driver.table().isBlocked(peer)
        ? Stream.concat(paths.stream(), ranking.lastResorts().stream()).toList()
        : paths;
  }

  /** A path that has worked since this attempt began is no longer held against the request. */
  private boolean isAvoided(PeerPath path) {
    return attempt.avoids(path)
        && (connection == null || !driver.table().hasWorkedSince(path, startedNanos));
  }

  private boolean isAllowed(PeerPath path) {
    if (path.isDirect()) {
      return true;
    }
    MembershipView view = driver.view();
    String denialReason =
        path.relays(view.self()).stream()
            .map(relay -> checkRelay(view, relay))
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    if (denialReason != null) {
      whyNone =
          Status.FAILED_PRECONDITION.withDescription(
              "node %s is behind a relay: %s"
                  .formatted(PeerPaths.nameOf(view, peer), denialReason));
    }
    return denialReason == null;
  }

  private @Nullable String checkRelay(MembershipView view, NodeId relay) {
    Member member = view.members().get(relay);
    return member == null ? "node " + relay.shortName() + " is no member" : rule.check(member);
  }

  @Override
  public synchronized @Nullable CompletableFuture<Boolean> confirm() {
    PeerConnection taken = connection;
    if (taken == null || !taken.mayBeForgotten(startedNanos, driver.view())) {
      return null;
    }
    return taken
        .confirm()
        .whenComplete((open, never) -> {
          if (!open) {
            synchronized (this) {
              tried.remove(taken.path());
            }
          }
        });
  }

  @Override
  public synchronized boolean offerBetterPath() {
    PeerConnection current = connection;
    if (current == null || moves >= MAX_MOVES) {
      return false;
    }
    long nowNanos = driver.nanos();
    List<PeerPath> paths = ranked(nowNanos);
    PeerPath best = paths.stream().filter(this::isAllowed).findFirst().orElse(null);
    if (best == null || !isBetter(nowNanos, best, paths, current)) {
      return false;
    }
    moves++;
    tried.remove(best);
    // The path that the call leaves has not failed it, and may be needed if the better one does.
    tried.remove(current.path());
    return true;
  }

  /** A new connection on the same path is better only if the path has worked since the stall. */
  private boolean isBetter(
      long nowNanos, PeerPath allowed, List<PeerPath> ranked, PeerConnection current) {
    PathTable table = driver.table();
    if (allowed.equals(current.path())) {
      return current.isStalled(nowNanos) && table.hasWorkedSince(allowed, current.readNanos());
    }
    return table.isBetter(nowNanos, allowed, current.path(), ranked, followsPath);
  }

  @Override
  public synchronized void onAnswered() {
    stopWaiting();
    if (connection != null) {
      driver.onAnswered(connection, startedNanos);
      if ((lane == Lane.REQUESTS || lane == Lane.INTERACTIVE) && followsPath) {
        driver.timePathIfDue(connection);
      }
    }
  }

  @Override
  public synchronized void onGivenUp() {
    stopWaiting();
    if (connection != null && connection.onCallGivenUp(startedNanos)) {
      attempt.onLost(connection.path());
    }
  }

  /** The end of a connection that this node has retired says nothing about its path. */
  @Override
  public synchronized void onFailed(Status status) {
    stopWaiting();
    PeerConnection failed = Objects.requireNonNull(connection);
    PeerPath path = failed.path();
    if (failed.isRetired() && !driver.table().hasFailed(path) && moves < MAX_MOVES) {
      moves++;
      tried.remove(path);
      return;
    }
    PathFault fault = PathFault.of(status);
    // The peer may have closed the connection while its link was down. A new one then works.
    if (!retriedAfterReset
        && fault == PathFault.REFUSED
        && status.getCause() instanceof IOException
        && failed.hasBeenSilentSince(startedNanos)) {
      retriedAfterReset = true;
      tried.remove(path);
    }
    if (path.isDirect()
        && fault == PathFault.UNREACHABLE
        && (unanswered == null || unanswered.equals(path))) {
      unanswered = path;
      unansweredSinceNanos = OptionalLong.of(startedNanos);
    }
    attempt.onLost(path);
    driver.onFailed(path, fault);
  }

  private void stopWaiting() {
    if (connection != null && move != null) {
      connection.removeWaiting(move);
      move = null;
    }
  }

  @Override
  public synchronized Status whyNone() {
    return whyNone;
  }
}
