// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.doctor;

import io.grpc.Status;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.CallBackRequest;
import io.rhizome.mesh.v1.CallBackResponse;
import io.rhizome.mesh.v1.LinkProbeServiceGrpc;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.outbound.Tunnels;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.cli.local.checks.CheckResult;
import io.rhizome.node.cli.local.checks.FirewallAdvice;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.mesh.discovery.OwnAddress;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.members.Sighting;
import io.rhizome.node.mesh.members.SightingsFile;
import io.rhizome.node.mesh.paths.PathFault;
import io.rhizome.node.mesh.transport.PathProbe;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.join.AddressCalls;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.UnresolvedAddressException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a node reaches its seeds and remembered peers, and that one of them reaches it.
 * Blocks.
 */
final class PeerChecks implements AutoCloseable {
  private static final String REACH = "reachability";
  private static final String CALL_BACK = "call back";
  private static final int CONNECT_MILLIS = 5_000;
  private static final int MAX_REMEMBERED = 8;
  private static final int MAX_ASKED = 3;

  private final NodeConfig config;
  private final Map<String, String> environment;
  private final NodeRuntime runtime = NodeRuntime.system();
  private final EventLoops loops = runtime.eventLoops(1);
  private final Tunnels tunnels;

  PeerChecks(NodeConfig config, Map<String, String> environment) {
    this.config = config;
    this.environment = environment;
    tunnels = new Tunnels(environment, runtime);
  }

  /** Runs the checks. A {@code running} node answers the call back itself. */
  List<CheckResult> run(boolean running) {
    StateDirectory state = StateDirectory.inspect(config.data(), DiskSeal.NONE);
    Endpoint own = advertised(state);
    Identity key = key();
    List<Endpoint> seeds = config.seeds().stream().filter(seed -> !isSelf(seed, own)).toList();
    List<Endpoint> peers =
        Stream.concat(
                remembered(state, key).stream()
                    .filter(peer -> !isSelf(peer, own))
                    .limit(MAX_REMEMBERED),
                seeds.stream())
            .distinct()
            .toList();
    if (peers.isEmpty()) {
      return List.of(
          CheckResult.ok(
              REACH,
              "no other node is known, so nothing checks that "
                  + own
                  + " can be reached by TCP and UDP"));
    }
    List<CheckResult> results = new ArrayList<>();
    List<Endpoint> reached = new ArrayList<>();
    List<ChannelFuture> attempts = peers.stream().map(this::connect).toList();
    List<CompletableFuture<Boolean>> strangers = new ArrayList<>();
    for (int i = 0; i < peers.size(); i++) {
      strangers.add(
          key != null && attempts.get(i).awaitUninterruptibly().isSuccess()
              ? isNoNode(key, peers.get(i))
              : CompletableFuture.completedFuture(false));
    }
    for (int i = 0; i < peers.size(); i++) {
      ChannelFuture attempt = attempts.get(i).awaitUninterruptibly();
      Endpoint peer = peers.get(i);
      String named = (seeds.contains(peer) ? "the seed " : "the peer ") + peer;
      if (strangers.get(i).join()) {
        results.add(
            CheckResult.warning(
                REACH,
                "something accepts TCP for "
                    + named
                    + ", but does not answer as a node of this mesh",
                "sign in to the network's captive portal, or exempt this port from its firewall's inspection; else check the address"));
        continue;
      }
      results.add(describe(named, peer, attempt));
      if (attempt.isSuccess()) {
        reached.add(peer);
      }
    }
    attempts.forEach(attempt -> attempt.channel().close().awaitUninterruptibly());
    if (config.mesh().onLoopback()
        && peers.stream().anyMatch(peer -> !NodeAddress.isLoopback(peer.host()))) {
      results.add(
          CheckResult.failed(
              REACH,
              "the mesh port is on loopback, but seeds are not",
              "set 'mesh.bind' to 0.0.0.0"));
    }
    if (reached.isEmpty()) {
      results.add(
          CheckResult.failed(
              REACH,
              "no seed answers, and no remembered peer",
              "start one of them, or correct 'seeds'; if only the web is allowed here, set HTTPS_PROXY"));
    } else if (key == null) {
      results.add(
          CheckResult.warning(
              CALL_BACK,
              "not checked, because this command cannot read the node's key",
              "run it as the node's user, with the sealing key if there is one"));
    } else {
      results.addAll(askPeers(key, reached, own, running));
    }
    return Collections.unmodifiableList(results);
  }

  private Endpoint advertised(StateDirectory state) {
    try (OwnAddress address =
        new OwnAddress(
            new SystemInterfaces(), config.mesh().onAnyIpv6(), config.seeds(), runtime)) {
      int port = Math.max(1, config.mesh().port());
      Endpoint configured =
          new NodeConfig.Listen(config.mesh().bind(), port, config.mesh().advertise())
              .advertised(address.host());
      try {
        address.watchPinned(configured.host(), state);
      } catch (UncheckedIOException e) {
        // The check of the storage reports files that this user cannot read.
      }
      return address.follow(configured);
    }
  }

  private boolean isSelf(Endpoint peer, Endpoint own) {
    return peer.equals(own)
        || (peer.port() == config.mesh().port()
            && (peer.host().equals(config.mesh().bind())
                || peer.host().equals(config.mesh().advertise())));
  }

  private @Nullable Identity key() {
    try {
      return Identity.load(
          config.data().resolve("identity/node.key"), NodeSealing.key(config, environment));
    } catch (IOException | ConfigException e) {
      return null;
    }
  }

  /** Other sites come first, because their way to the node passes its router. */
  private static List<Endpoint> remembered(StateDirectory state, @Nullable Identity key) {
    List<Sighting> all;
    try {
      all = new SightingsFile(state).load();
    } catch (UncheckedIOException e) {
      return List.of();
    }
    Predicate<Sighting> isOwn = last -> key != null && last.id().equals(key.nodeId());
    String site = all.stream().filter(isOwn).map(PeerChecks::siteOf).findAny().orElse("");
    return all.stream()
        .filter(isOwn.negate())
        .sorted(Comparator.comparing(last -> siteOf(last).equals(site)))
        .map(last -> last.state().mesh())
        .toList();
  }

  private static String siteOf(Sighting sighting) {
    return sighting.state().labels().getOrDefault("site", "");
  }

  private ChannelFuture connect(Endpoint peer) {
    return new Bootstrap()
        .group(loops.group())
        .channelFactory(tunnels.sockets(loops))
        .disableResolver()
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
        .handler(new ChannelInboundHandlerAdapter())
        .connect(tunnels.address(peer));
  }

  /**
   * Completes with true if TLS fails, as at a captive portal. {@link #askPeers} explains a stall.
   */
  private CompletableFuture<Boolean> isNoNode(Identity key, Endpoint peer) {
    AddressCalls calls;
    try {
      calls = callsOf(key);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return calls
        .call(
            peer,
            LinkProbeServiceGrpc.getProbeMethod(),
            PathProbe.PADDED.getDefaultInstanceForType())
        .handle((answer, error) -> {
          Status status = error == null ? Status.OK : Status.fromThrowable(error);
          return status.getCode() == Status.Code.UNAVAILABLE
              && PathFault.of(status) == PathFault.REFUSED;
        });
  }

  /** The answers only inform the operator, so any key of the peer will do. */
  private AddressCalls callsOf(Identity key) throws IOException {
    return new AddressCalls(loops, new MeshTls(key, Enrollments.NONE).clientOfStrangers(), tunnels);
  }

  private CheckResult describe(String named, Endpoint peer, ChannelFuture attempt) {
    if (attempt.isSuccess()) {
      return CheckResult.ok(
          REACH, named + " accepts TCP" + (tunnels.isTunnelled(peer) ? " through the proxy" : ""));
    }
    if (attempt.cause() instanceof UnresolvedAddressException) {
      return CheckResult.warning(
          REACH, "the name of " + named + " is unknown", "correct 'seeds', or this machine's DNS");
    }
    String[] why = String.valueOf(attempt.cause().getMessage()).split("; ", 2);
    return CheckResult.warning(
        REACH,
        named + " does not answer: " + why[0],
        why.length > 1 ? why[1] : FirewallAdvice.ofThisMachine(config).forOutgoing(why[0]));
  }

  private List<CheckResult> askPeers(
      Identity key, List<Endpoint> reached, Endpoint own, boolean running) {
    String failure = "";
    for (Endpoint peer : reached.stream().limit(MAX_ASKED).toList()) {
      try (StandInPorts ports = running ? null : new StandInPorts(config.mesh())) {
        AddressCalls calls = callsOf(key);
        var large =
            calls
                .call(peer, LinkProbeServiceGrpc.getProbeMethod(), PathProbe.PADDED)
                .handle((answer, error) ->
                    error != null
                        && PathFault.of(Status.fromThrowable(error)) == PathFault.STALLED);
        if (large.join()) {
          return List.of(
              CheckResult.failed(
                  "packet size",
                  peer + " accepts a connection, but a call to it stalls",
                  "the link probably drops packets above its MTU; lower the MTU of this machine's interface or tunnel"));
        }
        CallBackResponse answer =
            calls
                .call(
                    peer,
                    LinkProbeServiceGrpc.getCallBackMethod(),
                    CallBackRequest.newBuilder().setAddress(own.toString()).build())
                .join()
                .message();
        return List.of(
            CheckResult.ok("packet size", "full packets pass to and from " + peer),
            judge(
                peer,
                own,
                "TCP",
                ports == null ? answer.getTcp() : ports.sawTcp(),
                "calls to it pass through a relay, and no machine can join through it"),
            judge(
                peer,
                own,
                "UDP",
                ports == null ? answer.getUdp() : ports.sawUdp(),
                "gossip uses TCP"));
      } catch (IOException e) {
        failure = String.valueOf(e.getMessage());
      } catch (CompletionException e) {
        failure =
            peer
                + " says "
                + Objects.requireNonNullElse(Status.fromThrowable(e).getDescription(), "nothing")
                    .lines()
                    .findFirst()
                    .orElse("");
      }
    }
    return List.of(
        CheckResult.warning(
            CALL_BACK,
            "not checked: " + failure,
            "it needs the mesh port, and a peer that accepts this node"));
  }

  private CheckResult judge(
      Endpoint peer, Endpoint own, String protocol, boolean reached, String meanwhile) {
    return reached
        ? CheckResult.ok(CALL_BACK, "%s reaches %s by %s".formatted(peer, own, protocol))
        : CheckResult.warning(
            CALL_BACK,
            "%s cannot reach %s by %s".formatted(peer, own, protocol),
            FirewallAdvice.ofThisMachine(config).forIncoming()
                + ", or correct 'mesh.advertise'; until then, "
                + meanwhile);
  }

  @Override
  public void close() {
    loops.close();
  }
}
