// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.relay;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.netty.buffer.ByteBufUtil;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.swim.paths.RelayPath;
import io.rhizome.mesh.v1.DialBackRequest;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.FetchChunkResponse;
import io.rhizome.mesh.v1.JoinServiceGrpc;
import io.rhizome.mesh.v1.ModelServiceGrpc;
import io.rhizome.mesh.v1.OpenCircuitRequest;
import io.rhizome.mesh.v1.RelayServiceGrpc;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.gossip.GossipStreams;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.AttemptPath;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.Circuits;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.mesh.transport.RelayTicket;
import io.rhizome.node.mesh.transport.RelayViews;
import io.rhizome.node.mesh.transport.TestLinks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A caller, two relays and a target whose advertised address is closed, on loopback. */
@Tag("slow")
@Timeout(120)
class RelaysTest {
  private static final Endpoint NOWHERE = new Endpoint("127.0.0.1", 1);
  private static final CallOptions ONCE = CallOptions.DEFAULT;
  private static final CallOptions REPEATABLE = ONCE.withOption(MeshChannels.REPEATABLE, true);
  private static final int MAX_BYTES = 8 << 20;

  @TempDir Path dir;
  private final EventLoops loops = NodeRuntime.system().eventLoops(2);
  private final Map<NodeId, Member> members = new ConcurrentHashMap<>();
  private final Map<NodeId, String> sites = new ConcurrentHashMap<>();
  private final Set<NodeId> revoked = ConcurrentHashMap.newKeySet();
  private final BlockingQueue<Arrived> arrived = new LinkedBlockingQueue<>();
  private final Set<NodeId> closedToCaller = ConcurrentHashMap.newKeySet();
  private final Map<NodeId, Side> sides = new ConcurrentHashMap<>();
  private volatile boolean knocksPass;
  private Side caller;
  private Side first;
  private Side second;
  private Side target;

  private record Arrived(NodeId from, StreamObserver<FetchChunkResponse> reply) {
    void answer(int bytes) {
      answer(ByteString.copyFrom(new byte[bytes]));
    }

    void answer(ByteString data) {
      reply.onNext(FetchChunkResponse.newBuilder().setData(data).build());
      reply.onCompleted();
    }
  }

  private record Revocable(EnrolledMembers all, Set<NodeId> revoked) implements EnrolledMembers {
    @Override
    public boolean isNode(NodeId id) {
      return all.isNode(id) && !revoked.contains(id);
    }

    @Override
    public boolean isOperator(NodeId id) {
      return false;
    }

    @Override
    public Optional<String> name(NodeId node) {
      return all.name(node);
    }

    @Override
    public Optional<PublicKey> publicKey(NodeId node) {
      return all.publicKey(node);
    }

    @Override
    public SortedMap<String, String> labels(NodeId node) {
      return all.labels(node);
    }

    @Override
    public boolean verify(NodeId signer, byte[] message, byte[] signature) {
      return all.verify(signer, message, signature);
    }
  }

  private final class Side {
    final NodeId id;
    final LinkTraffic traffic;
    final MeshChannels channels;
    final GossipStreams streams;
    final Relays relays;
    final MeshServer server;

    Side(Identity identity, String site, EnrolledMembers enrolled) throws IOException {
      id = identity.nodeId();
      sites.put(id, site);
      MeshTls tls = new MeshTls(identity, enrolled);
      traffic = new LinkTraffic(site, node -> sites.getOrDefault(node, ""));
      channels = new MeshChannels(loops, tls, this::view, MAX_BYTES, traffic);
      streams = new GossipStreams(id, loops, tls, enrolled, channels.links());
      relays = new Relays(id, loops, this::view, enrolled, channels, streams);
      var chunks =
          new ModelServiceGrpc.ModelServiceImplBase() {
            @Override
            public void fetchChunk(
                FetchChunkRequest request, StreamObserver<FetchChunkResponse> reply) {
              arrived.add(new Arrived(CallingPeer.KEY.get(), reply));
            }
          };
      server =
          MeshServer.start(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
              tls,
              enrolled,
              peer -> CompletableFuture.completedFuture(null),
              channels.links(),
              new InFlightBytes(MAX_BYTES, System::nanoTime),
              List.of(PeerService.of(streams), relays.service(), PeerService.of(chunks)),
              new JoinServiceGrpc.JoinServiceImplBase() {},
              loops,
              MAX_BYTES);
      sides.put(id, this);
      relays.serve(
          server,
          Runnable::run,
          peer -> {
            Side knocked = Objects.requireNonNull(sides.get(peer.id()));
            if (knocksPass) {
              knocked.relays.onKnock(knocked.server, Runnable::run, id);
            }
          });
      members.put(id, RelayViews.member(id, site, server.localAddress()));
    }

    MembershipView view() {
      SortedMap<NodeId, Member> all = new TreeMap<>(members);
      if (Objects.equals(this, caller)) {
        all.computeIfPresent(target.id, (key, member) -> RelayViews.via(member, first.id));
        closedToCaller.forEach(node -> all.put(node, RelayViews.member(node, "closed", NOWHERE)));
      }
      return new MembershipView(id, 1, all);
    }

    CompletableFuture<FetchChunkResponse> call(Lane lane, CallOptions options) {
      return call(target.id, lane, options);
    }

    CompletableFuture<FetchChunkResponse> call(NodeId to, Lane lane, CallOptions options) {
      return channels
          .calls(lane)
          .call(
              to,
              ModelServiceGrpc.getFetchChunkMethod(),
              FetchChunkRequest.getDefaultInstance(),
              options);
    }

    long received(String site) {
      return traffic.bySite().getOrDefault(site, new LinkTraffic.Counters()).receivedBytes().sum();
    }

    void kill() {
      relays.close();
      streams.close();
      server.close();
      channels.close();
    }
  }

  @BeforeEach
  void start() throws Exception {
    List<Identity> keys = new ArrayList<>();
    List<Roster.Entry> entries = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      keys.add(Identity.loadOrCreate(dir.resolve(i + ".key")));
      entries.add(Roster.Entry.of("node-" + i, keys.get(i), new TreeMap<>()));
    }
    var enrolled = new Revocable(EnrollmentFixtures.of(new Roster(entries, List.of())), revoked);
    target = new Side(keys.get(0), "target", enrolled);
    first = new Side(keys.get(1), "first", enrolled);
    second = new Side(keys.get(2), "second", enrolled);
    caller = new Side(keys.get(3), "caller", enrolled);
    members.put(target.id, RelayViews.member(target.id, "target", NOWHERE, first.id, second.id));
    for (Side relay : List.of(first, second)) {
      target.streams.send(relay.id, relay.server.localAddress(), new byte[] {1});
      await(() -> relay.streams.isOpen(target.id));
    }
  }

  @AfterEach
  void stop() {
    List.of(caller, first, second, target).forEach(Side::kill);
    loops.close();
  }

  private static void await(Callable<Boolean> condition) {
    Awaitility.await().atMost(Duration.ofMinutes(1)).until(condition);
  }

  /** Threat model: a relay cannot "pose as either of them". */
  @Test
  void theTargetSeesTheCallerAndBytesCountOnTheLinksThatTheyCross() throws Exception {
    var answer = caller.call(Lane.BULK, ONCE);
    Arrived call = arrived.take();
    call.answer(4 << 20);

    assertThat(call.from()).isEqualTo(caller.id);
    assertThat(answer.get().getData().size()).isEqualTo(4 << 20);
    assertThat(caller.received("first")).isGreaterThan(4 << 20);
    assertThat(caller.received("target")).isZero();
    assertThat(first.received("target")).isGreaterThan(4 << 20);
    assertThat(target.received("caller")).isZero();
  }

  @Test
  void eachLaneHasItsOwnCircuitWhichEndsWithItsConnection() throws Exception {
    for (Lane lane : List.of(Lane.CONTROL, Lane.REQUESTS, Lane.BULK)) {
      var answer = caller.call(lane, ONCE);
      arrived.take().answer(1);
      answer.get();
    }
    assertThat(first.relays.circuits()).isEqualTo(3);

    caller.channels.close();
    await(() -> first.relays.circuits() == 0);
  }

  @Test
  void anInteractiveCallSharesAnIdleConnectionAndGetsItsOwnBesideATransfer() throws Exception {
    var alone = caller.call(Lane.INTERACTIVE, ONCE);
    arrived.take().answer(1);
    alone.get();
    assertThat(first.relays.circuits()).isEqualTo(1);

    var _ = caller.call(Lane.REQUESTS, ONCE);
    var unanswered = arrived.take();
    await(() -> {
      var large = caller.call(Lane.REQUESTS, ONCE);
      arrived.take().answer(100_000);
      large.get();
      var beside = caller.call(Lane.INTERACTIVE, ONCE);
      arrived.take().answer(1);
      beside.get();
      return first.relays.circuits() == 2;
    });
    unanswered.answer(1);
  }

  @Test
  void closedChannelsOpenNoNewConnection() {
    caller.channels.close();

    assertThatThrownBy(caller.call(Lane.REQUESTS, ONCE)::get).hasMessageContaining("UNAVAILABLE");
    assertThat(first.relays.circuits()).isZero();
  }

  @Test
  void aRelayReachesTheTargetThroughItself() throws Exception {
    var answer = second.call(Lane.REQUESTS, ONCE);
    arrived.take().answer(1);
    answer.get();
    assertThat(List.of(first.relays.circuits(), second.relays.circuits())).containsExactly(0, 1);
  }

  @Test
  void aRepeatableCallSurvivesItsRelayAndAnotherIsNotSentTwice() throws Exception {
    var once = caller.call(Lane.REQUESTS, ONCE);
    arrived.take();
    var repeatable = caller.call(Lane.REQUESTS, REPEATABLE);
    arrived.take();

    first.kill();

    arrived.take().answer(7);
    assertThat(repeatable.get().getData().size()).isEqualTo(7);
    assertThatThrownBy(once::get).hasMessageContaining("UNAVAILABLE");
    assertThat(arrived).isEmpty();
  }

  @Test
  void aCallThatWasNotSentYetTakesTheNextRelay() throws Exception {
    first.kill();
    var answer = caller.call(Lane.CONTROL, ONCE);
    arrived.take().answer(7);
    assertThat(answer.get().getData().size()).isEqualTo(7);
  }

  @Test
  void anAttemptNamesEachRelayThatItsCallHasTaken() throws Exception {
    AttemptPath path = new AttemptPath();
    var call =
        caller.channels.newAttempt(
            target.id,
            Lane.REQUESTS,
            ModelServiceGrpc.getFetchChunkMethod(),
            REPEATABLE,
            path,
            RelayRule.ANY);
    var answer =
        ClientCalls.futureUnaryCall(
            Objects.requireNonNull(call), FetchChunkRequest.getDefaultInstance());
    arrived.take();
    first.kill();
    arrived.take().answer(7);
    answer.get();

    assertThat(path.relays()).containsExactly(first.id, second.id);
  }

  @Test
  void aCallLeavesASilentRelayThatGossipSuspects() throws Exception {
    var answer = caller.call(Lane.REQUESTS, REPEATABLE);
    arrived.take();
    members.computeIfPresent(
        first.id, (id, relay) -> RelayViews.with(relay, Member.Status.SUSPECT, Reachability.NONE));

    await(() -> {
      caller.channels.onMembershipChange(caller.view());
      return !arrived.isEmpty();
    });

    arrived.take().answer(7);
    assertThat(answer.get().getData().size()).isEqualTo(7);
  }

  @Test
  void aCallAvoidsForbiddenRelaysEvenIfTheAllowedOneFails() throws Exception {
    RelayRule onlySecond = relay -> relay.id().equals(second.id) ? null : "wrong zone";
    var answer =
        caller.call(Lane.REQUESTS, REPEATABLE.withOption(MeshChannels.RELAY_RULE, onlySecond));
    arrived.take();
    second.kill();

    assertThatThrownBy(answer::get).hasMessageContaining("UNAVAILABLE");
    CallOptions nowhere = ONCE.withOption(MeshChannels.RELAY_RULE, relay -> "wrong zone");
    assertThatThrownBy(caller.call(Lane.REQUESTS, nowhere)::get)
        .hasMessageContaining("is behind a relay: wrong zone");
    assertThat(first.relays.circuits()).isZero();
  }

  @Test
  void aRestrictedCallerPassesNoForbiddenRelay() {
    var answer =
        caller
            .channels
            .calls(Lane.CONTROL)
            .restrictRelays(peer -> relay -> "wrong zone")
            .call(
                target.id,
                ModelServiceGrpc.getFetchChunkMethod(),
                FetchChunkRequest.getDefaultInstance(),
                ONCE);

    assertThatThrownBy(answer::get).hasMessageContaining("is behind a relay: wrong zone");
  }

  @Test
  void aRelayDialsATargetThatHasNoStreamToIt() throws Exception {
    // The first relay has no stream to the second. The caller finds the second's port closed.
    closedToCaller.add(second.id);
    RelayRule onlyFirst = relay -> relay.id().equals(first.id) ? null : "wrong zone";
    CallOptions options = ONCE.withOption(MeshChannels.RELAY_RULE, onlyFirst);
    members.remove(target.id);

    assertThatThrownBy(caller.call(second.id, Lane.CONTROL, options)::get)
        .hasMessageContaining("UNAVAILABLE");

    caller.channels.startReviews();
    await(() -> first.streams.isOpen(second.id));
    await(() -> {
      var answer = caller.call(second.id, Lane.CONTROL, options);
      await(() -> answer.isDone() || !arrived.isEmpty());
      return !arrived.isEmpty();
    });

    assertThat(arrived.take().from()).isEqualTo(caller.id);
    CallOptions nowhere = ONCE.withOption(MeshChannels.RELAY_RULE, relay -> "wrong zone");
    assertThatThrownBy(caller.call(second.id, Lane.BULK, nowhere)::get)
        .hasMessageContaining("is behind a relay: wrong zone");
  }

  @Test
  void aRelayThatStopsClosesItsQuietCircuits() throws Exception {
    var answer = caller.call(Lane.REQUESTS, ONCE);
    arrived.take().answer(1);
    answer.get();
    assertThat(first.relays.circuits()).isOne();

    first.server.shutdown();

    await(() -> first.relays.circuits() == 0);
  }

  @Test
  void revocationClosesANodesCircuitsAndItGetsNoMore() throws Exception {
    var answer = caller.call(Lane.REQUESTS, ONCE);
    arrived.take();

    revoked.add(caller.id);
    first.relays.closeRevoked();

    assertThatThrownBy(answer::get).hasMessageContaining("UNAVAILABLE");
    assertThatThrownBy(this::openCircuit).hasMessageContaining("PERMISSION_DENIED");
    assertThat(first.relays.circuits()).isZero();
  }

  /** Threat model: a revoked node cannot "make calls to members" or "receive updates". */
  @Test
  void theTargetRefusesARevokedCallerWhoseRelayKeepsTheCircuit() throws Exception {
    var answer = caller.call(Lane.REQUESTS, ONCE);
    Arrived running = arrived.take();

    revoked.add(caller.id);
    running.answer(1);

    assertThatThrownBy(answer::get).hasMessageContaining("is not enrolled");
    assertThatThrownBy(caller.call(Lane.REQUESTS, ONCE)::get)
        .hasMessageContaining("is not enrolled");
    assertThat(arrived).isEmpty();
  }

  /** Threat model: a revoked node cannot "keep a connection". */
  @Test
  void aNodeClosesTheConnectionsOfARevokedCallerThatKeepsCallsOpen() throws Exception {
    var direct = caller.call(second.id, Lane.REQUESTS, ONCE);
    var relayed = caller.call(Lane.REQUESTS, ONCE);
    await(() -> arrived.size() == 2);

    revoked.add(caller.id);
    second.server.closeRevoked();
    target.server.closeRevoked();

    assertThatThrownBy(direct::get).hasMessageContaining("UNAVAILABLE");
    assertThatThrownBy(relayed::get).hasMessageContaining("UNAVAILABLE");
  }

  /** Threat model: a relay cannot "read what they send" or "change what they send". */
  @Test
  void aCircuitCarriesNoPlainTextAndAChangedBitEndsTheCall() throws Exception {
    BlockingQueue<RelayTicket> invitations = new LinkedBlockingQueue<>();
    target.streams.onTicket((relay, ticket) -> invitations.add(ticket));
    var answer = caller.call(Lane.REQUESTS, ONCE);

    try (Wiretap tap = new Wiretap(connect(invitations.take()), target.server.localAddress())) {
      arrived.take().answer(ByteString.copyFromUtf8("a private answer"));
      assertThat(answer.get().getData().toStringUtf8()).isEqualTo("a private answer");
      assertThat(tap.text()).isNotEmpty().doesNotContain("a private answer");

      var changed = caller.call(Lane.REQUESTS, ONCE);
      Arrived call = arrived.take();
      tap.changeAnswers();
      call.answer(1_000);
      assertThatThrownBy(changed::get).hasStackTraceContaining("SSL");
    }
  }

  /** Threat model: a relay cannot "pose as either of them". */
  @Test
  void aCallerRefusesARelayThatAnswersInTheTargetsPlace() throws Exception {
    target.streams.onTicket((relay, ticket) -> {
      MeshServer own = Objects.requireNonNull(sides.get(relay)).server;
      own.acceptThrough(relay, own.localAddress(), ticket);
    });

    assertThatThrownBy(caller.call(Lane.REQUESTS, ONCE)::get)
        .hasStackTraceContaining("expected node " + target.id.shortName());
    assertThat(arrived).isEmpty();
  }

  @Test
  void limitsTheCircuitsOfANode() throws Exception {
    Circuits circuits =
        new Circuits(first.id, loops, TestLinks.none(), any -> true, (node, ticket) -> true);
    // The loops are held up, so that no reservation expires.
    CompletableFuture<Void> release = new CompletableFuture<>();
    loops.group().forEach(loop -> loop.execute(release::join));
    try {
      for (int i = 0; i < Circuits.MAX_PER_NODE; i++) {
        circuits.open(caller.id, RelayViews.id(i));
      }
      assertThat(circuits.fullest())
          .isEqualTo(
              new Circuits.Usage("relayed connections of node " + caller.id.shortName(), 512, 512));
      assertThatThrownBy(() -> circuits.open(caller.id, target.id))
          .hasMessageContaining("RESOURCE_EXHAUSTED")
          .hasMessageContaining(caller.id.shortName());
      assertThat(circuits.open(second.id, target.id)).isNotNull();
    } finally {
      release.complete(null);
    }
  }

  @Test
  void stopsReadingWhileTheOtherEndDoesNotAndAcceptsATicketOnce() throws Exception {
    BlockingQueue<RelayTicket> invitations = new LinkedBlockingQueue<>();
    target.streams.onTicket((relay, ticket) -> invitations.add(ticket));
    RelayTicket ticket = openCircuit();
    try (SocketChannel sender = connect(ticket);
        SocketChannel receiver = connect(invitations.take());
        Selector selector = Selector.open()) {
      sender.configureBlocking(false).register(selector, SelectionKey.OP_WRITE);
      long sent = 0;
      while (sent < 256 << 20 && selector.select(key -> {}, 500) > 0) {
        sent += sender.write(ByteBuffer.allocate(64 << 10));
      }
      assertThat(sent).as("only the kernel's buffers fill").isLessThan(128 << 20);

      sender.shutdownOutput();
      assertThat(receiver.socket().getInputStream().readAllBytes()).hasSize((int) sent);
    }
    try (SocketChannel again = connect(ticket)) {
      assertThat(again.read(ByteBuffer.allocate(1))).isEqualTo(-1);
    }
  }

  @Test
  void dialsBackOnlyTheAddressThatTheCallerAdvertisesAndOnlyItsKeyCounts() throws Exception {
    assertThat(dialBack(caller, caller.server.localAddress())).isTrue();
    assertThat(dialBack(target, NOWHERE)).isFalse();
    assertThatThrownBy(() -> dialBack(caller, NOWHERE)).hasMessageContaining("UNAVAILABLE");

    Endpoint anothers = second.server.localAddress();
    members.put(target.id, RelayViews.member(target.id, "target", anothers));
    assertThat(dialBack(target, anothers)).isFalse();
  }

  @Test
  void aNodeThatHasMovedGivesUpTheConnectionsFromItsOldAddress() throws Exception {
    var answer = caller.call(Lane.CONTROL, ONCE);
    arrived.take().answer(1);
    answer.get();
    caller.channels.onMembershipChange(caller.view());
    assertThat(first.relays.circuits()).isOne();

    members.put(caller.id, RelayViews.member(caller.id, "caller", new Endpoint("127.0.0.1", 2)));
    caller.channels.onMembershipChange(caller.view());

    await(() -> first.relays.circuits() == 0);
  }

  @Test
  void aPeerWhosePortIsClosedOpensTheConnectionForItsCaller() throws Exception {
    members.keySet().retainAll(List.of(caller.id, second.id));
    closedToCaller.add(second.id);
    knocksPass = true;
    caller.channels.startReviews();

    assertThatThrownBy(caller.call(second.id, Lane.CONTROL, ONCE)::get)
        .hasMessageContaining("UNAVAILABLE");
    await(() -> caller.channels.describePath(second.id).path().equals("dialled by the peer"));
    var answer = caller.call(second.id, Lane.REQUESTS, ONCE);
    Arrived call = arrived.take();
    call.answer(7);

    assertThat(call.from()).isEqualTo(caller.id);
    assertThat(answer.get().getData().size()).isEqualTo(7);
    assertThat(caller.channels.describePath(second.id).reason())
        .isEqualTo("127.0.0.1:1 refuses connections");
  }

  @Test
  void aCallThatWaitsForAConnectionMovesToAPathThatWorks() throws Exception {
    try (ServerSocket mute = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
      Member peer =
          RelayViews.member(second.id, "second", new Endpoint("127.0.0.1", mute.getLocalPort()));
      members.keySet().retainAll(List.of(caller.id));
      members.put(second.id, peer);
      var waiting = caller.call(second.id, Lane.CONTROL, ONCE);

      members.put(first.id, RelayViews.member(first.id, "first", first.server.localAddress()));
      members.put(second.id, RelayViews.via(peer, first.id));
      second.streams.send(first.id, first.server.localAddress(), new byte[] {1});
      await(() -> first.streams.isOpen(second.id));
      var around = caller.call(second.id, Lane.BULK, ONCE);
      arrived.take().answer(1);
      around.get();
      caller.channels.startReviews();

      arrived.take().answer(7);
      assertThat(waiting.get().getData().size()).isEqualTo(7);
      assertThat(arrived).isEmpty();
    }
  }

  private boolean dialBack(Side side, Endpoint address) throws Exception {
    DialBackRequest request = DialBackRequest.newBuilder().setAddress(address.toString()).build();
    return side.channels
        .calls(Lane.CONTROL)
        .call(first.id, RelayServiceGrpc.getDialBackMethod(), request, ONCE)
        .get()
        .getReached();
  }

  @Test
  void refusesAWayWithALoopOrWithTooManyLinks() {
    Map<List<NodeId>, String> refusals =
        Map.of(
            List.of(caller.id),
            "twice",
            List.of(first.id),
            "twice",
            List.of(target.id),
            "twice",
            Collections.nCopies(7, target.id),
            "at most 8 links");
    refusals.forEach((onward, why) ->
        assertThatThrownBy(() ->
                caller
                    .channels
                    .calls(Lane.CONTROL)
                    .call(
                        first.id,
                        RelayServiceGrpc.getOpenCircuitMethod(),
                        Circuits.request(new RelayPath(onward, target.id)).build(),
                        ONCE)
                    .get())
            .hasMessageContaining(why));
  }

  private RelayTicket openCircuit() throws Exception {
    var request = OpenCircuitRequest.newBuilder().setTarget(ByteString.copyFrom(target.id.bytes()));
    return new RelayTicket(
        caller
            .channels
            .calls(Lane.CONTROL)
            .call(first.id, RelayServiceGrpc.getOpenCircuitMethod(), request.build(), ONCE)
            .get()
            .getTicket());
  }

  private SocketChannel connect(RelayTicket ticket) throws IOException {
    Endpoint relay = first.server.localAddress();
    SocketChannel socket = SocketChannel.open(new InetSocketAddress(relay.host(), relay.port()));
    socket.write(ByteBuffer.wrap(ByteBufUtil.getBytes(ticket.preamble())));
    return socket;
  }
}
