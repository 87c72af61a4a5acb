// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.paths;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.LinkGraph;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Ranks the paths to one peer, as a pure function of the membership and the findings.
 *
 * <p>A direct path is given up only for a path that has worked, or for the helper through which
 * gossip reaches the peer. Calls to a peer that is down thus fail without trying relays.
 *
 * @param isInDoubt tests whether the link from this node to a relay may be broken
 * @param relayPaths the paths that the lists of links offer
 */
public record PathRanking(
    MembershipView view,
    Member peer,
    Map<PeerPath, PathEvidence> findings,
    Predicate<NodeId> isInDoubt,
    BestPaths relayPaths) {
  /** The relays that one call tries, and that are probed together. */
  public static final int MAX_RELAYS = 3;

  /** An address overtakes one that its machine prefers if it saves half the round trip and this. */
  private static final long MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /**
   * The circuits by the lists of links.
   *
   * @param paths the chosen one; if that has failed, followed by those that work
   * @param lead true if calls take them unprobed, because the direct link is missing or slow
   */
  public record BestPaths(LinkGraph graph, List<PeerPath> paths, boolean lead) {
    static final BestPaths NONE = new BestPaths(LinkGraph.EMPTY, List.of(), false);
  }

  /** The classes of paths, best first. */
  private enum Standing {
    WORKS,
    UNTRIED,
    FAILS
  }

  /** Returns the paths for a call, best first. There is at least one. */
  public List<PeerPath> forCalls() {
    List<PeerPath> usual = withoutLeadingPaths();
    if (!relayPaths.lead()) {
      return usual;
    }
    if (peer.reachability() instanceof Reachability.Direct) {
      return Stream.concat(relayPaths.paths().stream().filter(path -> !fails(path)), usual.stream())
          .distinct()
          .toList();
    }
    if (usual.get(0).isDirect() && works(usual.get(0))) {
      return usual;
    }
    // A connection to a peer that is three links away would only time out.
    boolean remote =
        !relayPaths.paths().get(0).onward().isEmpty()
            && peer.reachability() instanceof Reachability.Via;
    return Stream.concat(relayPaths.paths().stream(), usual.stream())
        .distinct()
        .filter(path ->
            !(remote && path.isDirect())
                && (relayPaths.paths().contains(path) || isPlausible(path)))
        .sorted(Comparator.comparing(this::fails).thenComparing(PeerPath::isDirect))
        .toList();
  }

  /** False for a circuit through one relay that lacks one of its two links. */
  private boolean isPlausible(PeerPath path) {
    NodeId relay = path.firstHop();
    return path.isDirect()
        || relay.equals(view.self())
        || works(path)
        || (view.reachability(relay) instanceof Reachability.Direct
            && (peer.relaying().relays().contains(relay)
                || !relayPaths.graph().rulesOutLink(relay, peer.id())));
  }

  private List<PeerPath> withoutLeadingPaths() {
    if (peer.relaying().dialsOutOnly()) {
      return byStanding(behindNat());
    }
    List<PeerPath> direct = byStanding(direct());
    if (needsNoDetour(direct.get(0))) {
      return direct;
    }
    boolean helped = PeerPaths.isBehindBrokenLink(peer);
    List<PeerPath> detours = detours();
    List<PeerPath> around =
        byStanding(Stream.concat(reverse().filter(this::works), detours.stream()).toList());
    if (!around.isEmpty() && works(around.get(0)) && (helped || fails(direct.get(0)))) {
      return around;
    }
    // Until a probe confirms it, gossip may have lost its packets by chance.
    return helped
        ? Stream.concat(detours.stream().filter(path -> !fails(path)), direct.stream()).toList()
        : direct;
  }

  private boolean needsNoDetour(PeerPath bestDirect) {
    return works(bestDirect) || (!PeerPaths.isBehindBrokenLink(peer) && findings.isEmpty());
  }

  /** True if the paths for a call depend on nothing but the peer's entry and the findings. */
  boolean isSettled() {
    return !relayPaths.lead()
        && !peer.relaying().dialsOutOnly()
        && needsNoDetour(byStanding(direct()).get(0));
  }

  /**
   * Returns the paths that one call tries in turn. Of the addresses that ignore probes it tries at
   * most one, and only as its first, because each costs the whole time-out to connect.
   */
  public List<PeerPath> toTry() {
    List<PeerPath> paths = forCalls();
    if (paths.size() == 1) {
      return paths;
    }
    PeerPath first = paths.stream().filter(PeerPath::isDirect).findFirst().orElse(null);
    return paths.stream().filter(path -> !ignoresProbes(path) || path.equals(first)).toList();
  }

  /** Like {@link #toTry}, with the paths that a request avoids just before those that fail. */
  public List<PeerPath> toRetry(Predicate<PeerPath> avoided) {
    return toTry().stream()
        .sorted(Comparator.comparing(this::fails).thenComparing(avoided::test))
        .toList();
  }

  private boolean ignoresProbes(PeerPath path) {
    return path.isDirect()
        && findings.get(path) instanceof PathEvidence.Fails fails
        && fails.failedProbes() > 0
        && fails.fault() == PathFault.UNREACHABLE;
  }

  /** Returns the paths that a call tries unprobed, once the peer's host has ignored it. */
  public List<PeerPath> lastResorts() {
    List<PeerPath> detours = detours();
    return detours.isEmpty() ? reverse().toList() : detours;
  }

  /**
   * Returns the paths to probe, the preferred first: after a fault, those that are preferred to the
   * best working one; and each address of a machine with several, once.
   */
  public List<PeerPath> toProbe() {
    boolean troubled =
        PeerPaths.isBehindBrokenLink(peer)
            || findings.values().stream().anyMatch(PathEvidence.Fails.class::isInstance);
    List<PeerPath> preferred = peer.relaying().dialsOutOnly() ? behindNat() : direct();
    List<PeerPath> direct = preferred.stream().filter(PeerPath::isDirect).toList();
    Stream<PeerPath> all = preferred.stream();
    if (troubled && !peer.relaying().dialsOutOnly() && direct.stream().noneMatch(this::works)) {
      Stream<PeerPath> detours = detours().stream().filter(path -> !leadsIntoDoubt(path));
      all = Stream.concat(all, Stream.concat(reverse(), detours.limit(MAX_RELAYS)));
    }
    return Stream.of(
            relayPaths.paths().stream().limit(1).filter(this::needsProbe),
            all.takeWhile(path -> troubled && !works(path)).filter(path -> !leadsIntoDoubt(path)),
            direct.stream().filter(path -> direct.size() > 1 && isUnprobed(path)))
        .flatMap(paths -> paths)
        .filter(path -> !isMissingLink(path))
        .distinct()
        .toList();
  }

  /**
   * True for an address that has failed a probe, if the lists have no such link either and their
   * path serves. Gossip notices a new link, at far less cost than further probes.
   */
  private boolean isMissingLink(PeerPath path) {
    return path.isDirect()
        && findings.get(path) instanceof PathEvidence.Fails fails
        && fails.failedProbes() > 0
        && fails.fault() != PathFault.STALLED
        && relayPaths.lead()
        && peer.reachability() instanceof Reachability.Via
        && !fails(relayPaths.paths().get(0))
        && relayPaths.graph().rulesOutLink(view.self(), peer.id());
  }

  /** A chosen path that has failed takes calls again only after a probe, if another works. */
  private boolean needsProbe(PeerPath relayPath) {
    return relayPaths.lead() && fails(relayPath) && !leadsIntoDoubt(relayPath);
  }

  private boolean isUnprobed(PeerPath path) {
    PathEvidence finding = findings.get(path);
    return finding == null
        || (finding instanceof PathEvidence.Works works
            && works.rttNanos() == PathEvidence.Works.UNPROBED);
  }

  public boolean works(PeerPath path) {
    return standing(path) == Standing.WORKS;
  }

  public boolean fails(PeerPath path) {
    return standing(path) == Standing.FAILS;
  }

  private Standing standing(PeerPath path) {
    PathEvidence finding = findings.get(path);
    if (finding instanceof PathEvidence.Fails || leadsIntoDoubt(path)) {
      return Standing.FAILS;
    }
    return finding == null ? Standing.UNTRIED : Standing.WORKS;
  }

  /** A circuit shares the link to its relay with the calls to that relay. */
  private boolean leadsIntoDoubt(PeerPath path) {
    return !path.isDirect() && isInDoubt.test(path.firstHop());
  }

  /** Sorts paths. Among failed circuits, the oldest failure comes first, so that all get a turn. */
  private List<PeerPath> byStanding(List<PeerPath> paths) {
    if (paths.size() == 1) {
      return paths;
    }
    long leastRttNanos =
        paths.stream().mapToLong(this::rttNanos).filter(nanos -> nanos > 0).min().orElse(0);
    boolean hasSeveralAddresses = paths.stream().filter(PeerPath::isDirect).count() > 1;
    return paths.stream()
        .sorted(
            Comparator.comparing(this::standing)
                .thenComparing(path -> rttNanos(path) > 2 * leastRttNanos + MARGIN_NANOS)
                .thenComparing(this::leadsIntoDoubt)
                .thenComparing(path -> hasSeveralAddresses && ignoresProbes(path))
                .thenComparingLong(this::failedNanos))
        .toList();
  }

  private long rttNanos(PeerPath path) {
    return path.isDirect() && findings.get(path) instanceof PathEvidence.Works works
        ? works.rttNanos()
        : 0;
  }

  private long failedNanos(PeerPath path) {
    return findings.get(path) instanceof PathEvidence.Fails fails
        ? fails.atNanos()
        : Long.MIN_VALUE;
  }

  /** Returns a path for each address of the peer, in the order of its own preference. */
  public List<PeerPath> direct() {
    List<Endpoint> addresses = MemberAddresses.mesh(peer.state());
    return addresses.size() == 1
        ? List.of(PeerPath.direct(peer.id(), addresses.get(0)))
        : addresses.stream().map(address -> PeerPath.direct(peer.id(), address)).toList();
  }

  /** Returns the path on which the peer dials, if datagrams can ask it to. */
  private Stream<PeerPath> reverse() {
    boolean possible =
        !peer.id().equals(view.self())
            && peer.reachability() instanceof Reachability.Direct
            && view.member(view.self()).filter(PeerPaths::canRelay).isPresent();
    return possible ? Stream.of(PeerPath.through(peer.id(), view.self())) : Stream.empty();
  }

  private List<PeerPath> detours() {
    return byStanding(
        Stream.concat(
                relayPaths.paths().stream(),
                PeerPaths.detours(view, peer).stream()
                    .map(relay -> PeerPath.through(peer.id(), relay))
                    .filter(this::isPlausible))
            .distinct()
            .toList());
  }

  private List<PeerPath> behindNat() {
    return PeerPaths.behindNat(view, peer).stream()
        .flatMap(hop ->
            hop.equals(peer.id()) ? direct().stream() : Stream.of(PeerPath.through(peer.id(), hop)))
        .toList();
  }
}
