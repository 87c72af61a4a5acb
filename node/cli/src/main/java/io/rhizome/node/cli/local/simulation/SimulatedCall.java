// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.simulator.request.NodePaths;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A model of {@code FailoverCall}: a call takes the next path of the ranking if its own fails, and
 * a better one if its connection stalls.
 */
final class SimulatedCall implements NodePaths.Call {
  /** The first path and three moves. */
  private static final int MAX_PATHS = 4;

  private enum Progress {
    UNSENT,
    SENT,
    ANSWERED,
    ENDED
  }

  private final SimulatedPaths paths;
  private final NodeId peer;
  private final Predicate<NodeId> mayPass;
  private final boolean repeatable;
  private final NodePaths.Caller caller;
  private final List<SimulatedConnection> taken = new ArrayList<>(1);
  private Progress progress = Progress.UNSENT;

  SimulatedCall(
      SimulatedPaths paths,
      NodeId peer,
      Predicate<NodeId> mayPass,
      boolean repeatable,
      NodePaths.Caller caller) {
    this.paths = paths;
    this.peer = peer;
    this.mayPass = mayPass;
    this.repeatable = repeatable;
    this.caller = caller;
  }

  @Override
  public void start() {
    takeNextPath();
  }

  void onClosed() {
    takeNextPath();
  }

  private void takeNextPath() {
    Optional<PeerPath> next =
        paths.ranked(peer, mayPass).stream()
            .filter(path ->
                mayMove()
                    && taken.stream().noneMatch(old -> old.isClosed() && old.path.equals(path)))
            .findFirst();
    if (next.isPresent()) {
      moveTo(next.get());
    } else if (progress != Progress.ENDED) {
      boolean sent = progress != Progress.UNSENT;
      end();
      caller.onBroken(sent);
    }
  }

  void offerBetterPath() {
    SimulatedConnection current = connection();
    paths.ranked(peer, mayPass).stream()
        .findFirst()
        .filter(best ->
            mayMove()
                && (best.equals(current.path)
                    ? current.isOutdated()
                    : paths.isBetter(best, current.path, mayPass)))
        .ifPresent(this::moveTo);
    if (current.isStalled() && (progress == Progress.UNSENT || progress == Progress.SENT)) {
      caller.onStalled();
    }
  }

  private boolean mayMove() {
    return taken.size() < MAX_PATHS
        && (progress == Progress.UNSENT || (progress == Progress.SENT && repeatable));
  }

  private void moveTo(PeerPath path) {
    taken.forEach(old -> old.remove(this));
    caller.onMoved();
    taken.add(paths.connect(path));
    connection().add(this);
  }

  void onReady() {
    progress = Progress.SENT;
    caller.send(paths.relays(connection().path));
  }

  @Override
  public void onAnswer() {
    progress = Progress.ANSWERED;
    connection().onAnswer();
  }

  @Override
  public void onRefused() {
    progress = Progress.UNSENT;
    connection().fail(PathFault.REFUSED);
  }

  @Override
  public void onQuiet() {
    connection().onQuiet();
  }

  @Override
  public void end() {
    progress = Progress.ENDED;
    taken.forEach(old -> old.remove(this));
  }

  private SimulatedConnection connection() {
    return taken.get(taken.size() - 1);
  }
}
