// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Reachability;
import io.rhizome.gossip.Relaying;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.cluster.SitePeer;
import io.rhizome.node.jobs.cluster.StorePhase;
import io.rhizome.node.jobs.journal.Journal;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerAuthentication;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.store.Digest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node of a site asks the other one, over real connections on loopback. */
class SiteJobServiceTest {
  private static final JobId JOB = new JobId("night-1");
  private static final byte[] ANSWER = new byte[20_000];
  private static final Digest DIGEST = Digest.sha256(ANSWER);

  @TempDir Path dir;
  private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private final ExecutorService blocking = Executors.newFixedThreadPool(1);
  private final ExecutorService siteThreads = Executors.newFixedThreadPool(1);
  private final CountDownLatch end = new CountDownLatch(1);
  private GossipMembers nodes;
  private Journal journal;
  private Server server;
  private MembershipView members;
  private MeshChannels channels;
  private GrpcSitePeers peers;
  private String other;

  @BeforeEach
  void startTheOtherNode() throws Exception {
    nodes = new GossipMembers(dir, 2);
    journal = Journal.open(dir.resolve("journal"), 1 << 30, System::nanoTime, warning -> {});
    SitePeer.Part part =
        new SitePeer.Part(
            InetSocketAddress.createUnresolved("127.0.0.1", 1),
            StorePhase.FROZEN,
            3,
            "digest",
            Optional.empty());
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelFactory(loops::newServerChannel)
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .sslContext(new MeshTls(nodes.identity(1), nodes.enrolled()).server())
            .addTransportFilter(PeerAuthentication.transportFilter(nodes.enrolled()))
            .directExecutor()
            .callExecutor(SiteJobService.blockingOn(siteThreads))
            .addService(
                ServerInterceptors.intercept(
                    new SiteJobService(
                        journal,
                        new JobRights(() -> Enrollments.NONE, model -> model),
                        peer -> part,
                        () -> 7,
                        node -> true,
                        System::nanoTime),
                    new CallingPeer(),
                    PeerAuthentication.interceptor(nodes.enrolled())))
            .build()
            .start();
    members = membership(new Endpoint("127.0.0.1", server.getPort()));
    MeshTls tls = new MeshTls(nodes.identity(0), nodes.enrolled());
    channels = new MeshChannels(loops, tls, () -> members, 1 << 20, new LinkTraffic("", any -> ""));
    peers =
        new GrpcSitePeers(
            channels, () -> members, "north", relay -> "wrong zone", System::nanoTime);
    other = nodes.id(1).toString();
  }

  private MembershipView membership(Endpoint at) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("site", "north");
    NodeState state = new NodeState(at, at, labels, List.of());
    SortedMap<NodeId, Member> all = new TreeMap<>();
    for (int i = 0; i < 2; i++) {
      all.put(
          nodes.id(i), new Member(nodes.id(i), Member.Status.ALIVE, 1L << 32, state, 1_000_000));
    }
    return new MembershipView(nodes.id(0), 1, all);
  }

  @AfterEach
  void stop() {
    end.countDown();
    channels.close();
    server.shutdownNow();
    blocking.shutdownNow();
    siteThreads.shutdownNow();
    nodes.close();
    loops.close();
  }

  private void occupy(ExecutorService threads) {
    threads.execute(() -> {
      try {
        end.await();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  @Test
  void sendsNoResultThroughARelayThatTheSiteMayNotUse() {
    SortedMap<NodeId, Member> all = new TreeMap<>(members.members());
    NodeState state = members.member(nodes.id(1)).orElseThrow().state();
    NodeId relay = NodeId.ofPublicKey(new byte[1]);
    for (NodeId id : List.of(relay, nodes.id(1))) {
      boolean isRelay = id.equals(relay);
      Reachability path = isRelay ? Reachability.DIRECT : new Reachability.Via(relay);
      Relaying relaying = new Relaying(isRelay ? List.of() : List.of(relay));
      all.put(id, new Member(id, Member.Status.ALIVE, 1L << 32, state, 1, path, null, relaying));
    }
    members = new MembershipView(nodes.id(0), 2, all);

    assertThatThrownBy(() -> peers.keepAnswer(other, JOB, DIGEST, ANSWER))
        .hasMessageContaining("behind a relay: wrong zone");
  }

  @Test
  void storesAndListsLargeResultsWhileTheBlockingPoolIsBusy() throws Exception {
    occupy(blocking);
    peers.keepAnswer(other, JOB, DIGEST, ANSWER);
    List<JobId> jobs = new ArrayList<>();
    for (int i = 0; i < 2_500; i++) {
      jobs.add(new JobId("none-" + i));
    }
    assertThat(listed(jobs)).isEmpty();
    jobs.add(JOB);
    assertThat(listed(jobs)).containsExactly(JOB + "/" + DIGEST);
    assertThat(peers.answer(other, JOB, DIGEST))
        .hasValueSatisfying(answer -> assertThat(answer).isEqualTo(ANSWER));
  }

  private List<String> listed(List<JobId> jobs) throws IOException {
    List<String> listed = new ArrayList<>();
    peers.answers(other, jobs, (job, digest) -> listed.add(job + "/" + digest));
    return listed;
  }

  @Test
  void staysReachableWhileAllItsThreadsAreBusy() {
    occupy(blocking);
    occupy(siteThreads);
    await()
        .untilAsserted(() -> {
          var _ = peers.poll(nodes.id(1));
          assertThat(peers.reached()).containsExactly(other);
        });
  }
}
