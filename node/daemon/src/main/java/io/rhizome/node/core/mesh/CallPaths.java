// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.core.mesh;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.Status;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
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

  private final PathDriver driver;
  private final NodeId peer;
  private final Lane lane;
  private final CallOptions options;
  private final List<PeerPath> tried = new ArrayList<>(2);
  private Status whyNone = NO_PATH;
  private int moves;

  /** True if a direct path has failed because the peer's host did not answer at all. */
  private boolean hostIsSilent;

  /** The connection of the latest attempt, and the time at which the attempt began. */
  private @Nullable PeerConnection connection;

  private long startedNanos;

  /** The action that the connection has for this call, until the call's answer begins. */
  private @Nullable Runnable move;

  CallPaths(PathDriver driver, NodeId peer, Lane lane, CallOptions options) {
    this.driver = driver;
    this.peer = peer;
    this.lane = lane;
    this.options = options;
  }

  @Override
  public synchronized @Nullable Channel next(Runnable onBetterPath) {
    stopWaiting();
    long nowNanos = driver.nanos();
    for (PeerPath path : ranked(nowNanos)) {
      if (!tried.contains(path)
          && isAllowed(path)
          && (path.isDirect() || countCircuits() <= PathRanking.MAX_RELAYS)) {
        tried.add(path);
        PeerConnection made =
            options.getOption(MeshChannels.UNSHARED)
                ? driver.pool().getUnshared(nowNanos, path, lane)
                : driver.pool().get(nowNanos, path, lane);
        if (made != null) {
          connection = made;
          startedNanos = nowNanos;
          move = onBetterPath;
          made.addWaiting(nowNanos, onBetterPath);
          return made.channel();
        }
      }
    }
    return null;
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
    PathRanking ranking = driver.table().ranking(nowNanos, view, member);
    List<PeerPath> paths = ranking.toTry();
    if (options.getOption(MeshChannels.DIRECT_ONLY)) {
      return paths.get(0).isDirect()
          ? paths.stream().filter(PeerPath::isDirect).toList()
          : ranking.direct();
    }
    return hostIsSilent
            && !member.relaying().dialsOutOnly()
            && PeerPaths.hasAnswered(member)
            && !driver.table().isMetered(peer)
            && !driver.table().isBlocked(peer)
        ? Stream.concat(paths.stream(), ranking.lastResorts().stream()).toList()
        : paths;
  }

  private boolean isAllowed(PeerPath path) {
    if (path.isDirect()) {
      return true;
    }
    MembershipView view = driver.view();
    RelayRule rule = options.getOption(MeshChannels.RELAY_RULE);
    String objection =
        path.firstHop().equals(view.self())
            ? null
            : view.member(path.firstHop()).map(rule::objectionTo).orElse(null);
    if (objection != null) {
      whyNone =
          Status.FAILED_PRECONDITION.withDescription(
              "node %s is behind a relay: %s".formatted(PeerPaths.nameOf(view, peer), objection));
    }
    return objection == null;
  }

  /** A new connection on the same path is better only if the path has worked since the stall. */
  @Override
  public synchronized boolean offerBetterPath() {
    PeerConnection current = connection;
    if (current == null || moves >= MAX_MOVES) {
      return false;
    }
    long nowNanos = driver.nanos();
    PeerPath best = ranked(nowNanos).stream().filter(this::isAllowed).findFirst().orElse(null);
    if (best == null
        || !(best.equals(current.path())
            ? current.isStalled(nowNanos)
                && driver.table().hasWorkedSince(best, current.readNanos())
            : driver.table().works(best))) {
      return false;
    }
    moves++;
    tried.remove(best);
    return true;
  }

  @Override
  public synchronized void onAnswered() {
    stopWaiting();
    if (connection != null) {
      driver.onAnswered(connection);
    }
  }

  @Override
  public synchronized void onGivenUp() {
    stopWaiting();
    if (connection != null) {
      connection.onCallGivenUp(startedNanos);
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
    hostIsSilent |= path.isDirect() && fault == PathFault.UNREACHABLE;
    // Only a probe tells a path that stalls from one that is cut.
    driver.onFailed(path, fault == PathFault.STALLED ? PathFault.UNREACHABLE : fault);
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
