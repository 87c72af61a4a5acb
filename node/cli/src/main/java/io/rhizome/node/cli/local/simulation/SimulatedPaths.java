// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.simulation;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.paths.PathRanking;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.paths.PeerPath;
import io.rhizome.simulator.mesh.NodePolicy;
import io.rhizome.simulator.request.NodePaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Drives the {@link PathTable} of a simulated node, as {@code PathDriver} does with sockets. The
 * table ranks all paths and schedules all probes.
 */
final class SimulatedPaths implements NodePaths {
  /** Gathers the evidence of the calls that fail together. */
  private static final long EVIDENCE_NANOS = Duration.ofMillis(5).toNanos();

  private static final long BUSY_SWEEP_NANOS = Duration.ofSeconds(1).toNanos();
  private static final long SWEEP_NANOS = Duration.ofSeconds(10).toNanos();

  final NodePolicy.Host host;
  final PathTable table;

  /** The open connections. Of several on one path, the last takes new calls. */
  private final List<SimulatedConnection> connections = new ArrayList<>();

  private final Map<PeerPath, SimulatedConnection> latest = new LinkedHashMap<>();
  private long reviewNanos = Long.MAX_VALUE;

  SimulatedPaths(NodePolicy.Host host) {
    this.host = host;
    table =
        new PathTable(peer ->
            new LinkProfile(
                host.isMetered(peer),
                false,
                Math.max(0, host.membership().member(peer).map(Member::rttNanos).orElse(0L))));
  }

  @Override
  public Call call(NodeId peer, Predicate<NodeId> mayPass, boolean repeatable, Caller caller) {
    return new SimulatedCall(this, peer, mayPass, repeatable, caller);
  }

  @Override
  public Optional<List<NodeId>> relays(NodeId peer, Predicate<NodeId> mayPass) {
    return ranked(peer, mayPass).stream().findFirst().map(this::relays);
  }

  List<NodeId> relays(PeerPath path) {
    return path.relays(host.membership().self());
  }

  /** Returns the permitted paths to a peer, best first. */
  List<PeerPath> ranked(NodeId peer, Predicate<NodeId> mayPass) {
    return ranking(peer, mayPass).map(PathRanking::toTry).orElse(List.of()).stream()
        .filter(path -> relays(path).stream().allMatch(mayPass))
        .toList();
  }

  /** True if a waiting call should leave its path for another. */
  boolean isBetter(PeerPath other, PeerPath current, Predicate<NodeId> mayPass) {
    PathRanking ranking = ranking(other.peer(), mayPass).orElseThrow();
    return table.isBetter(
        host.nowNanos(), other, current, ranking.toTry(), ranking.relayPaths().lead());
  }

  private Optional<PathRanking> ranking(NodeId peer, Predicate<NodeId> mayPass) {
    MembershipView view = host.membership();
    return view.member(peer).map(member -> table.ranking(host.nowNanos(), view, member, mayPass));
  }

  /** Returns a connection for a new call. */
  SimulatedConnection connect(PeerPath path) {
    SimulatedConnection known = latest.get(path);
    if (known != null && !known.isStalled() && !known.isClosed()) {
      reviewWithin(BUSY_SWEEP_NANOS);
      return known;
    }
    SimulatedConnection made = new SimulatedConnection(this, path, fault -> onFailed(path, fault));
    latest.put(path, made);
    connections.add(made);
    made.open(/* warm= */ path.isDirect() && known == null && !table.hasFailed(path), () -> {});
    reviewSoon();
    return made;
  }

  void onFailed(PeerPath path, PathFault fault) {
    table.onFailed(host.nowNanos(), path, fault);
    reviewSoon();
  }

  void reviewSoon() {
    reviewWithin(EVIDENCE_NANOS);
  }

  /**
   * A review ranks the paths to all peers in use, which is slow. Only a stalled connection needs
   * more than one a second.
   */
  private void reviewWithin(long wantedNanos) {
    boolean mayWait =
        wantedNanos >= BUSY_SWEEP_NANOS
            || connections.stream().noneMatch(SimulatedConnection::isStalled);
    long delayNanos = mayWait ? Math.max(wantedNanos, BUSY_SWEEP_NANOS) : wantedNanos;
    long dueNanos = host.nowNanos() + delayNanos;
    if (dueNanos < reviewNanos) {
      reviewNanos = dueNanos;
      host.after(
          delayNanos,
          () -> {
            if (reviewNanos == dueNanos) {
              reviewNanos = Long.MAX_VALUE;
              review();
            }
          });
    }
  }

  private void review() {
    Set<NodeId> connected = new LinkedHashSet<>();
    connections.forEach(connection -> connected.add(connection.path.peer()));
    PathTable.Due due = table.onTick(host.nowNanos(), host.membership(), connected);
    due.probes().forEach(this::run);
    List.copyOf(connections).forEach(SimulatedConnection::review);
    connections.removeIf(SimulatedConnection::isClosed);
    latest.values().removeIf(SimulatedConnection::isClosed);
    boolean busy = connections.stream().anyMatch(SimulatedConnection::isInUse);
    reviewWithin(Math.min(busy ? BUSY_SWEEP_NANOS : SWEEP_NANOS, due.nextTickNanos()));
  }

  private void run(PathTable.Probe probe) {
    new SimulatedConnection(this, probe.path(), fault -> onProbed(probe, fault))
        .open(/* warm= */ false, () -> onProbed(probe, null));
  }

  private void onProbed(PathTable.Probe probe, @Nullable PathFault fault) {
    table.onProbed(host.nowNanos(), probe, fault, 0);
    reviewWithin(0);
  }
}
