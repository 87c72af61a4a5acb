// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.netty.channel.EventLoop;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.AddressChoice;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkProfile;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.paths.MemberAddresses;
import io.rhizome.node.mesh.paths.PathReport;
import io.rhizome.node.mesh.paths.PathTable;
import io.rhizome.node.mesh.paths.PeerPath;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The channels to peers. Each call takes the best path by the {@link PathTable}, on a connection of
 * the {@link ConnectionPool}. Thread-safe; does not block.
 */
public final class MeshChannels implements AutoCloseable {
  /** Marks a call that counts as a request in the {@link LinkTraffic}. */
  public static final CallOptions.Key<Boolean> FORWARDS_REQUEST =
      CallOptions.Key.createWithDefault("rhizome-forwards-request", false);

  /** Marks a call that may be sent again over another path until its caller gets a message. */
  public static final CallOptions.Key<Boolean> REPEATABLE =
      CallOptions.Key.createWithDefault("rhizome-repeatable", false);

  /** Marks a short call that should not wait for the lost packets of other calls. */
  public static final CallOptions.Key<Boolean> UNSHARED =
      CallOptions.Key.createWithDefault("rhizome-unshared", false);

  /** Restricts the relays through which the data of a call may pass. */
  public static final CallOptions.Key<RelayRule> RELAY_RULE =
      CallOptions.Key.createWithDefault("rhizome-relay-rule", RelayRule.ANY);

  /** Marks a call that needs a connection which this node has dialled to the peer itself. */
  public static final CallOptions.Key<Boolean> DIRECT_ONLY =
      CallOptions.Key.createWithDefault("rhizome-direct-only", false);

  /** Marks a call that fails at once if the peer seems cut off, because a person waits for it. */
  public static final CallOptions.Key<Boolean> IMPATIENT =
      CallOptions.Key.createWithDefault("rhizome-impatient", false);

  private final EventLoops loops;
  private final LinkProfiles links;
  private final PathDriver driver;
  private volatile Map<NodeId, String> deadEnds = Map.of();

  public MeshChannels(
      EventLoops loops,
      MeshTls tls,
      Supplier<MembershipView> membership,
      int maxMessageBytes,
      LinkTraffic traffic) {
    this.loops = loops;
    this.links = new LinkProfiles(membership, traffic);
    this.driver = new PathDriver(loops, tls, membership, maxMessageBytes, links);
  }

  /** What is known of the links that the connections cross. */
  public LinkProfiles links() {
    return links;
  }

  /** Returns the link from which the time-outs of calls to a peer derive. */
  public LinkProfile linkTo(NodeId peer) {
    return driver.linkTo(peer);
  }

  /** The ranked paths to peers. */
  public PathTable paths() {
    return driver.table();
  }

  /**
   * The path to a peer, for an operator.
   *
   * @param relays the third nodes on it, in order
   * @param reason empty if the peer has no other address, and no fault
   */
  public record PathText(String path, List<NodeId> relays, String reason, boolean outOfReach) {
    /** Stands for this node, and for one that is away. */
    public static final PathText NONE = new PathText("", List.of(), "", false);
  }

  /**
   * Names the members that no permitted path reaches, each with the reason. Calls still try them.
   */
  public void setDeadEnds(Map<NodeId, String> reasons) {
    deadEnds = Map.copyOf(reasons);
  }

  /** True if no permitted path reaches a member, or probes have failed on all its paths. */
  public boolean isOutOfReach(NodeId node) {
    return deadEnds.containsKey(node) || paths().isBlocked(node);
  }

  /** Describes the path that a call to a node takes now. */
  public PathText describePath(NodeId node) {
    return describePath(node, relay -> true);
  }

  /** Describes the path of a call that may pass only some relays. */
  public PathText describePath(NodeId node, Predicate<NodeId> mayRelay) {
    MembershipView view = driver.view();
    Member peer = view.members().get(node);
    if (peer == null || !peer.status().usable() || node.equals(view.self())) {
      return PathText.NONE;
    }
    String deadEnd = deadEnds.get(node);
    if (deadEnd != null) {
      return new PathText("none", List.of(), deadEnd, true);
    }
    PathReport report = paths().report(driver.nanos(), view, peer, mayRelay);
    return new PathText(
        report.describePath(view, links.tunnels()),
        report.path().relays(view.self()),
        report.describeReason(view),
        isOutOfReach(node));
  }

  /** The choice among a member's addresses that gossip uses. */
  public AddressChoice gossipAddresses() {
    return driver.gossipAddresses();
  }

  /** Returns the channel for control traffic, as {@link #to(NodeId, Lane)} does. */
  public @Nullable ManagedChannel to(NodeId peer) {
    return to(peer, Lane.CONTROL);
  }

  /** Returns the channel to a peer; null if the node is not a usable member. */
  public @Nullable ManagedChannel to(NodeId peer, Lane lane) {
    return isUsable(peer) ? driver.channel(peer, lane) : null;
  }

  /**
   * Creates the call for one attempt of a request; null if the node is not a usable member. The
   * path and the rule are arguments, because adding an option to gRPC's takes a third of a
   * microsecond.
   *
   * @param path receives the path of this attempt, and knows those of the attempts before it
   * @param rule takes the place of {@link #RELAY_RULE}
   */
  public <Q, R> @Nullable ClientCall<Q, R> newAttempt(
      NodeId peer,
      Lane lane,
      MethodDescriptor<Q, R> method,
      CallOptions options,
      AttemptPath path,
      RelayRule rule) {
    return isUsable(peer)
        ? new FailoverCall<>(
            method, options, new CallPaths(driver, peer, lane, options, path, rule))
        : null;
  }

  private boolean isUsable(NodeId peer) {
    Member member = driver.view().members().get(peer);
    return member != null && member.status().usable();
  }

  /** Returns a caller whose calls travel in one lane. */
  public PeerCalls calls(Lane lane) {
    return new PeerCalls(peer -> to(peer, lane));
  }

  /** Lets this node be its own relay to the peers that dial it. */
  public void relayItself(
      Endpoint address, Function<PeerPath, CompletableFuture<RelayTicket>> openCircuit) {
    driver.relayItself(address, openCircuit);
  }

  /** Returns the address at which a member is most likely to accept a connection. */
  public Endpoint addressOf(Member member) {
    return driver.addressOf(member);
  }

  /**
   * Runs a short task later: on the calling event loop, or else on that of control traffic. Does
   * nothing once the loops have shut down.
   */
  public Future<?> scheduleControl(Runnable task, long delayNanos) {
    EventLoop loop = loops.isCurrentThread() ? loops.current() : ConnectionPool.controlLoop(loops);
    try {
      return loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /** Passes on gossip's evidence, and drops the connections that lead to no usable member. */
  public void onMembershipChange(MembershipView view) {
    driver.onMembershipChange(view);
  }

  /** Starts to probe paths and to close idle connections. */
  public void startReviews() {
    driver.start();
  }

  /**
   * Returns the time since bytes last came from a peer, apart from control traffic; {@link
   * Long#MAX_VALUE} if none did.
   */
  public long silentNanos(NodeId peer) {
    return driver.pool().silentNanos(peer);
  }

  /** Reports whether a member's key answers a new connection at any of its addresses. */
  public void tryDirect(Member member, Consumer<Boolean> reached) {
    List<Endpoint> addresses = MemberAddresses.mesh(member.state());
    AtomicInteger left = new AtomicInteger(addresses.size());
    CompletableFuture<Boolean> any = new CompletableFuture<>();
    var _ = any.thenAccept(reached);
    for (Endpoint address : addresses) {
      driver.dialBack(
          member,
          address,
          fault -> {
            if (fault == null || left.decrementAndGet() == 0) {
              any.complete(fault == null);
            }
          });
    }
  }

  @Override
  public void close() {
    driver.close();
  }
}
