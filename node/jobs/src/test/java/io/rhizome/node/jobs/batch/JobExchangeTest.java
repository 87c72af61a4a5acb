// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static io.rhizome.node.Patience.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.netty.NettyServerBuilder;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.mesh.v1.JobExchangeGrpc;
import io.rhizome.node.GossipMembers;
import io.rhizome.node.base.runtime.BlockingCalls;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.jobs.ItemResult;
import io.rhizome.node.jobs.Job;
import io.rhizome.node.jobs.JobException;
import io.rhizome.node.jobs.JobId;
import io.rhizome.node.jobs.JobPlacement;
import io.rhizome.node.jobs.JobSource;
import io.rhizome.node.jobs.JobSpec;
import io.rhizome.node.jobs.site.OtherSites;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.mesh.identity.MeshTls;
import io.rhizome.node.mesh.link.LinkTraffic;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerAuthentication;
import io.rhizome.node.mesh.transport.RelayRule;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.serving.api.FakeJobs;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node of site north, and one of west, ask two of south, over real connections on loopback. */
class JobExchangeTest {
  private static final int NORTH = 0;
  private static final int WEST = 1;
  private static final List<String> SITES = List.of("north", "west", "south", "south");
  private static final String PART = "part-1";
  private static final Job JOB = job("north");

  @TempDir Path dir;
  private final EventLoops loops = NodeRuntime.system().eventLoops(1);
  private final ExecutorService blocking = Executors.newFixedThreadPool(2);

  /** The jobs of the two southern nodes, in the order in which they are asked. */
  private final FakeJobs jobs = new FakeJobs();

  private final FakeJobs others = new FakeJobs();
  private GossipMembers nodes;
  private final List<Server> servers = new ArrayList<>();
  private MembershipView members;
  private MeshChannels northern;
  private MeshChannels western;

  /** The enrollments as each end knows them. */
  private volatile Enrollments ofSender = Enrollments.NONE;

  private volatile Enrollments ofReceiver = Enrollments.NONE;

  private static JobRights rights(Supplier<Enrollments> known) {
    return new JobRights(known, model -> model);
  }

  private Enrollments limiting(int node, String tenant) {
    Roster.Entry entry =
        Roster.Entry.of(
                "ship", nodes.identity(node), new TreeMap<>(Map.of("site", SITES.get(node))))
            .withRights(new NodeRights(NodeRights.Vote.NO, List.of(tenant), List.of()));
    return EnrollmentFixtures.of(new Roster(List.of(entry), List.of()));
  }

  /**
   * Threat model: a node with limited rights cannot "get a request, a job item or a model file
   * beyond them".
   */
  @Test
  void noItemGoesToASiteWithANodeThatMayNotServeTheJob() throws Exception {
    ofSender = limiting(3, "bridge");
    assertThatThrownBy(() -> handOver(from(northern), JOB))
        .hasMessageContaining(
            "site south store its jobs, also node ship: its rights exclude tenant 'lab'");
    assertThat(from(northern).progress("south", JOB.id())).isEmpty();

    ofSender = limiting(3, "lab");
    handOver(from(northern), JOB);
    assertThat(jobs.items(PART)).hasSize(40);
  }

  /** Threat model: a node with limited rights cannot "speak for another tenant or model". */
  @Test
  void aNodeNeitherHandsOverNorReadsTheJobOfAnotherTenant() throws Exception {
    ofReceiver = limiting(NORTH, "bridge");
    assertThatThrownBy(() -> handOver(from(northern), JOB))
        .hasMessageContaining("its rights exclude tenant 'lab'");

    ofReceiver = Enrollments.NONE;
    handOver(from(northern), JOB);
    ofReceiver = limiting(NORTH, "bridge");
    assertThatThrownBy(() -> from(northern).results("south", JOB.id(), JOB.spec(), 0, 40))
        .hasMessageContaining("its rights exclude tenant 'lab'");
  }

  private static Job job(String from) {
    JobSource source = new JobSource("alps", from);
    JobId id = new JobId(PART);
    Duration day = Duration.ofDays(1);
    return new Job(
        new JobSpec(id, "lab", "digits", 4, 7, day, source, JobPlacement.ANY), 40, 1_000);
  }

  @BeforeEach
  void startTheNodesOfSouth() throws Exception {
    nodes = new GossipMembers(dir, SITES.size());
    SortedMap<NodeId, Member> all = new TreeMap<>();
    for (int i = 0; i < SITES.size(); i++) {
      add(all, i, new Endpoint("127.0.0.1", 1));
    }
    List<Integer> south =
        Stream.of(2, 3).sorted(Comparator.comparing((Integer node) -> nodes.id(node))).toList();
    add(all, south.get(0), start(south.get(0), jobs));
    add(all, south.get(1), start(south.get(1), others));
    members = new MembershipView(nodes.id(NORTH), 1, all);
    northern = channels(NORTH);
    western = channels(WEST);
  }

  private Endpoint start(int node, FakeJobs known) throws Exception {
    MeshTls tls = new MeshTls(nodes.identity(node), nodes.enrolled());
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .channelFactory(loops::newServerChannel)
            .bossEventLoopGroup(loops.group())
            .workerEventLoopGroup(loops.group())
            .sslContext(tls.server())
            .addTransportFilter(PeerAuthentication.transportFilter(nodes.enrolled()))
            .directExecutor()
            .callExecutor(BlockingCalls.of(JobExchangeGrpc.getServiceDescriptor(), blocking))
            .addService(
                ServerInterceptors.intercept(
                    new JobExchangeService(
                        known, rights(() -> ofReceiver), () -> members, System::nanoTime),
                    new CallingPeer(),
                    PeerAuthentication.interceptor(nodes.enrolled())))
            .build()
            .start();
    servers.add(server);
    return new Endpoint("127.0.0.1", server.getPort());
  }

  private void add(SortedMap<NodeId, Member> all, int node, Endpoint at) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("site", SITES.get(node));
    NodeState state = new NodeState(at, at, labels, List.of());
    NodeId id = nodes.id(node);
    all.put(id, new Member(id, Member.Status.ALIVE, 1L << 32, state, 1_000_000));
  }

  private MeshChannels channels(int node) {
    MeshTls tls = new MeshTls(nodes.identity(node), nodes.enrolled());
    return new MeshChannels(loops, tls, () -> members, 1 << 20, new LinkTraffic("", any -> ""));
  }

  @AfterEach
  void stop() {
    northern.close();
    western.close();
    servers.forEach(Server::shutdownNow);
    blocking.shutdownNow();
    nodes.close();
    loops.close();
  }

  private OtherSites from(MeshChannels channels) {
    return new GrpcOtherSites(
        channels,
        () -> members,
        job -> List.of(),
        spec -> RelayRule.ANY,
        rights(() -> ofSender),
        System::nanoTime);
  }

  private void handOver(OtherSites sites, Job job) throws IOException {
    sites.handOver(
        "south",
        job,
        taker -> {
          for (int i = 0; i < job.items(); i++) {
            taker.accept(new byte[] {(byte) i});
          }
        });
  }

  @Test
  void aPartIsHandedOverAndItsResultsAreRead() throws Exception {
    OtherSites sites = from(northern);
    assertThat(sites.reaches("south")).isTrue();
    assertThat(sites.reaches("east")).isFalse();
    assertThat(sites.progress("south", JOB.id())).isEmpty();

    handOver(sites, JOB);

    assertThat(jobs.spec(PART)).isEqualTo(JOB.spec());
    assertThat(jobs.items(PART)).hasSize(40);
    assertThat(jobs.items(PART).get(39)).containsExactly(39);
    jobs.answer(PART, 16, ModelInferResponse.getDefaultInstance());
    jobs.failItem(PART, 17, "too dark");
    assertThat(sites.progress("south", JOB.id())).contains(new OtherSites.Progress(2, false));
    assertThat(sites.results("south", JOB.id(), JOB.spec(), 16, 16))
        .containsExactly(
            new ItemResult(16, ItemResult.Kind.ANSWER, new byte[0]),
            ItemResult.error(17, "too dark"));
    sites.giveUp("south", JOB.id());
    assertThat(sites.progress("south", JOB.id())).contains(new OtherSites.Progress(2, true));
  }

  /** Waiting for flow control must not block the sending thread. */
  @Test
  void readsResultsThatExceedTheConnectionsBuffer() throws Exception {
    OtherSites sites = from(northern);
    handOver(sites, JOB);
    ByteString large = ByteString.copyFrom(new byte[200_000]);
    for (int i = 0; i < JOB.items(); i++) {
      ModelInferResponse answer =
          ModelInferResponse.newBuilder().addRawOutputContents(large).build();
      jobs.answer(PART, i, answer);
    }
    assertThat(sites.results("south", JOB.id(), JOB.spec(), 0, JOB.items())).hasSize(JOB.items());
  }

  @Test
  void aPartIsVisibleOnlyToItsOriginSite() throws Exception {
    handOver(from(northern), JOB);
    OtherSites west = from(western);
    assertThat(west.progress("south", JOB.id())).isEmpty();
    assertThatThrownBy(() -> west.results("south", JOB.id(), JOB.spec(), 0, 16))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("NOT_FOUND");
    west.giveUp("south", JOB.id());
    assertThat(from(northern).progress("south", JOB.id()))
        .contains(new OtherSites.Progress(0, false));
    assertThatThrownBy(() -> handOver(west, JOB))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the caller belongs to site west, not north");
  }

  @Test
  void reportsTheReasonIfASiteRejectsOrIsUnreachable() {
    jobs.fail(JobException.Code.UNAVAILABLE);
    others.fail(JobException.Code.FORBIDDEN);
    assertThatThrownBy(() -> handOver(from(northern), JOB))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("as the test wants");
    assertThatThrownBy(() -> from(northern).progress("south", JOB.id()))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> from(northern).giveUp("east", JOB.id()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("no node of the site is reachable");
  }

  @Test
  void doesNotTrustASingleNodeThatReportsAPartMissing() throws Exception {
    others.add(JOB.spec(), JOB.items());
    assertThat(from(northern).progress("south", JOB.id()))
        .contains(new OtherSites.Progress(0, false));
    others.fail(JobException.Code.UNAVAILABLE);
    assertThatThrownBy(() -> from(northern).progress("south", JOB.id()))
        .isInstanceOf(IOException.class);
  }

  /** The outcome is unknown if the response is lost or too few nodes acknowledged the job. */
  @Test
  void anUnknownOutcomeIsNotARefusal() throws Exception {
    from(northern)
        .handOver(
            "south",
            JOB,
            taker -> {
              for (int i = 0; i < JOB.items(); i++) {
                taker.accept(new byte[] {1});
              }
              await().until(() -> jobs.arrived(PART) == JOB.items());
              jobs.fail(JobException.Code.UNAVAILABLE);
            });
    assertThat(others.arrived(PART)).isZero();
  }

  @Test
  void paginatesLargeResults() throws Exception {
    OtherSites sites = from(northern);
    handOver(sites, JOB);
    ModelInferResponse answer =
        ModelInferResponse.newBuilder()
            .addRawOutputContents(ByteString.copyFrom(new byte[1_000_000]))
            .build();
    for (int i = 0; i < JOB.items(); i++) {
      jobs.answer(PART, i, answer);
    }
    assertThat(sites.results("south", JOB.id(), JOB.spec(), 0, JOB.items())).hasSizeBetween(9, 10);
  }
}
