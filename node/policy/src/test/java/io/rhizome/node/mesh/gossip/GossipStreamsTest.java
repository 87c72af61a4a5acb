// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.gossip;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.StreamTransport;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.EnrolledPeerInterceptor;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerAuthentication;
import io.rhizome.node.mesh.transport.TestLinks;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Real connections on loopback. */
class GossipStreamsTest {
  private static final Endpoint NOWHERE = new Endpoint("127.0.0.1", 1);

  @TempDir Path dir;
  private final EventLoops loops = NodeRuntime.system().eventLoops(2);
  private final List<Server> servers = new ArrayList<>();

  /** Each reading adds a nanosecond, which orders the streams by their last use. */
  private final AtomicLong nowNanos = new AtomicLong();

  private final LinkProfiles linksOfOne = TestLinks.between("ship", "hq");
  private Side one;
  private Side two;
  private Side three;
  private Side stranger;

  private record Received(NodeId from, int packet) {}

  /** A node's streams and the packets that it received. */
  private record Side(NodeId id, GossipStreams streams, Endpoint at, List<Received> received) {
    void send(Side to, Endpoint at, int packet) {
      streams.send(to.id, at, new byte[] {(byte) packet});
    }
  }

  @BeforeEach
  void startFourNodesOfWhichThreeAreEnrolled() throws Exception {
    List<Identity> identities = new ArrayList<>();
    List<Roster.Entry> entries = new ArrayList<>();
    for (String name : List.of("one", "two", "three", "stranger")) {
      Identity identity = Identity.loadOrCreate(dir.resolve(name + ".key"));
      identities.add(identity);
      if (!name.equals("stranger")) {
        entries.add(Roster.Entry.of(name, identity, new TreeMap<>()));
      }
    }
    EnrolledMembers enrolled = EnrollmentFixtures.of(new Roster(entries, List.of()));
    entries.add(Roster.Entry.of("stranger", identities.get(3), new TreeMap<>()));
    EnrolledMembers all = EnrollmentFixtures.of(new Roster(entries, List.of()));
    one = start(identities.get(0), enrolled, linksOfOne);
    two = start(identities.get(1), enrolled, TestLinks.none());
    three = start(identities.get(2), enrolled, TestLinks.none());
    stranger = start(identities.get(3), all, TestLinks.none());
  }

  private Side start(Identity identity, EnrolledMembers enrolled, LinkProfiles links)
      throws Exception {
    MeshTls tls = new MeshTls(identity, enrolled);
    GossipStreams streams =
        new GossipStreams(
            identity.nodeId(), loops, tls, enrolled, links, nowNanos::incrementAndGet);
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelFactory(loops::newServerChannel)
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .sslContext(tls.server())
            .addTransportFilter(PeerAuthentication.transportFilter(enrolled))
            .directExecutor()
            .addService(
                ServerInterceptors.intercept(streams, new EnrolledPeerInterceptor(enrolled)))
            .build()
            .start();
    servers.add(server);
    List<Received> received = new CopyOnWriteArrayList<>();
    streams.receive((peer, from, packet) -> received.add(new Received(peer, packet[0])));
    return new Side(
        identity.nodeId(), streams, new Endpoint("127.0.0.1", server.getPort()), received);
  }

  @AfterEach
  void stopAll() {
    List.of(one, two, three, stranger).forEach(side -> side.streams().close());
    servers.forEach(Server::shutdownNow);
    loops.close();
  }

  @Test
  void packetsArriveInOrderWithTheirSenderId() {
    IntStream.range(0, 100).forEach(i -> one.send(two, two.at(), i));
    await().until(() -> two.received().size() == 100);
    assertThat(two.received())
        .containsExactlyElementsOf(
            IntStream.range(0, 100).mapToObj(i -> new Received(one.id(), i)).toList());
    assertThat(one.streams().open()).isEqualTo(1);
  }

  @Test
  void anAnswerGoesBackOverTheStreamThatThePeerOpened() {
    one.send(two, two.at(), 1);
    await().until(() -> two.received().size() == 1);
    two.send(one, NOWHERE, 2);
    await().until(() -> one.received().equals(List.of(new Received(two.id(), 2))));
    assertThat(two.streams().open()).isEqualTo(1);
  }

  @Test
  void aStreamToASeedAddressIsReusedForThatNode() {
    one.streams().sendToSeed(two.at(), new byte[] {1});
    one.streams().sendToSeed(two.at(), new byte[] {2});
    await().until(() -> two.received().size() == 2);
    one.send(two, NOWHERE, 3);
    await().until(() -> two.received().size() == 3);
    assertThat(one.streams().open()).isEqualTo(1);
  }

  @Test
  void aStreamToASeedAddressCountsOnItsLinkOnceThePeerIsKnown() {
    one.streams().sendToSeed(two.at(), new byte[] {1});
    await().until(() -> two.received().size() == 1);
    two.send(one, NOWHERE, 2);
    await().until(() -> one.received().size() == 1);

    one.streams().send(two.id(), NOWHERE, new byte[1_000]);
    await().until(() -> two.received().size() == 2);

    LinkTraffic.Counters link = linksOfOne.traffic().to(two.id()).orElseThrow();
    assertThat(link.sentBytes().sum()).isBetween(1_000L, 1_500L);
    assertThat(link.background().totals().get(Kind.GOSSIP)).isBetween(1_000L, 1_500L);
  }

  @Test
  void bothSidesMayDialAtOnce() {
    one.send(two, two.at(), 1);
    two.send(one, one.at(), 2);
    await().until(() -> two.received().equals(List.of(new Received(one.id(), 1))));
    await().until(() -> one.received().equals(List.of(new Received(two.id(), 2))));
  }

  @Test
  void sendsNothingToAPeerWithAnUnexpectedIdentity() {
    one.send(three, two.at(), 1);
    await().until(() -> one.streams().open() == 0);
    one.send(two, two.at(), 2);
    one.streams().sendToSeed(three.at(), new byte[] {3});
    await().until(() -> three.received().size() == 1);
    assertThat(two.received()).doesNotContain(new Received(one.id(), 1));
  }

  @Test
  void aNodeThatIsNotEnrolledOpensNoStreamAndGetsNone() {
    stranger.send(one, one.at(), 1);
    await().until(() -> stranger.streams().open() == 0);
    one.send(stranger, stranger.at(), 2);
    assertThat(one.streams().open()).isZero();
    one.streams().sendToSeed(stranger.at(), new byte[] {3});
    await().until(() -> one.streams().open() == 0);
    assertThat(one.received()).isEmpty();
    assertThat(stranger.received()).isEmpty();
  }

  @Test
  void backsOffAfterAFailedDial() throws IOException {
    Endpoint closed = closedPort();
    one.send(two, closed, 1);
    await().until(() -> one.streams().open() == 0);
    one.send(two, closed, 2);
    assertThat(one.streams().open()).isZero();
  }

  @Test
  void removesAStreamWhenThePeerStops() {
    one.send(two, two.at(), 1);
    await().until(() -> two.received().size() == 1);
    two.streams().close();
    await().until(() -> one.streams().open() == 0);
    assertThat(two.streams().open()).isZero();
  }

  @Test
  void aStreamThatCarriesNothingForAMinuteIsClosed() {
    one.send(two, two.at(), 1);
    await().until(() -> two.received().size() == 1);
    nowNanos.addAndGet(TimeUnit.SECONDS.toNanos(StreamTransport.IDLE_SECONDS / 2));
    one.streams().closeIdle();
    assertThat(one.streams().open()).isEqualTo(1);
    one.send(two, NOWHERE, 2);
    await().until(() -> two.received().size() == 2);
    nowNanos.addAndGet(TimeUnit.SECONDS.toNanos(StreamTransport.IDLE_SECONDS / 2 + 5));
    one.streams().closeIdle();
    assertThat(one.streams().open()).as("used within the minute").isEqualTo(1);

    nowNanos.addAndGet(TimeUnit.SECONDS.toNanos(StreamTransport.IDLE_SECONDS));
    one.streams().closeIdle();
    assertThat(one.streams().open()).isZero();
    await().until(() -> two.streams().open() == 0);
    one.send(two, two.at(), 3);
    await().until(() -> two.received().size() == 3);
  }

  @Test
  void closesTheLeastRecentlyUsedStreamAtTheLimit() throws IOException {
    List<ServerSocket> mute = mute(StreamTransport.MAX_STREAMS);
    one.send(two, two.at(), 1);
    await().until(() -> two.received().size() == 1);
    dial(mute);
    assertThat(one.streams().open()).isLessThanOrEqualTo(StreamTransport.MAX_STREAMS);
    await().until(() -> two.streams().open() == 0);
    close(mute);
  }

  @Test
  void keepsARecentlyUsedStreamAtTheLimit() throws IOException {
    List<ServerSocket> mute = mute(StreamTransport.MAX_STREAMS);
    one.send(two, two.at(), 1);
    await().until(() -> two.received().size() == 1);
    dial(mute.subList(1, StreamTransport.MAX_STREAMS));
    one.send(two, NOWHERE, 2);
    dial(mute.subList(0, 1));
    assertThat(one.streams().open()).isLessThanOrEqualTo(StreamTransport.MAX_STREAMS);
    one.send(two, NOWHERE, 3);
    await().until(() -> two.received().size() == 3);
    assertThat(two.streams().open()).isEqualTo(1);
    close(mute);
  }

  /** Opens server sockets that never respond. */
  private static List<ServerSocket> mute(int count) throws IOException {
    List<ServerSocket> mute = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      mute.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
    }
    return mute;
  }

  private static void close(List<ServerSocket> sockets) throws IOException {
    for (ServerSocket socket : sockets) {
      socket.close();
    }
  }

  private void dial(List<ServerSocket> mute) {
    for (ServerSocket socket : mute) {
      one.streams().sendToSeed(new Endpoint("127.0.0.1", socket.getLocalPort()), new byte[] {0});
    }
  }

  private static Endpoint closedPort() throws IOException {
    try (ServerSocket probe = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return new Endpoint("127.0.0.1", probe.getLocalPort());
    }
  }
}
