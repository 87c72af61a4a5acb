// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.quorum.peers.EpochExchangeService;
import io.rhizome.node.policy.quorum.peers.GrpcVoterTransport;
import io.rhizome.node.policy.quorum.peers.PolicyFeedService;
import io.rhizome.node.policy.quorum.peers.RaftService;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Takes part in the replication of policy, and offers policy to operators. */
public final class PolicyFeature implements Feature {
  private final String mesh;
  private final QuorumMember quorum;
  private final PolicyService service;
  private final EpochExchangeService exchange;
  private final GrpcVoterTransport voters;
  private final PolicyFeedService feed;
  private final @Nullable BootstrapProposer founder;
  private final KnownMembers members;
  private final Supplier<List<Problem>> problems;

  public PolicyFeature(
      String mesh,
      QuorumMember quorum,
      PolicyService service,
      PolicyFeedService feed,
      EpochExchangeService exchange,
      GrpcVoterTransport voters,
      @Nullable BootstrapProposer founder,
      KnownMembers members,
      Supplier<List<Problem>> problems) {
    this.mesh = mesh;
    this.quorum = quorum;
    this.service = service;
    this.feed = feed;
    this.exchange = exchange;
    this.voters = voters;
    this.founder = founder;
    this.members = members;
    this.problems = problems;
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(
        PeerService.of(feed),
        PeerService.of(exchange),
        PeerService.of(new RaftService(voters, quorum::acceptInvitation)));
  }

  @Override
  public List<PublicService> publicServices() {
    return List.of(PublicService.of(service, PolicyService.PERMISSIONS));
  }

  @Override
  public void addRoutes(AdminRoutes routes) {
    new PolicyEndpoints(routes, mesh, service::readable, () -> FleetNode.all(members)).add();
  }

  @Override
  public List<Problem> problems() {
    return problems.get();
  }

  @Override
  public void addMetrics(PrometheusMeterRegistry registry) {
    new PolicyMetrics(quorum.store()::status).bindTo(registry);
  }

  /**
   * Starts to follow or vote. Returns once a voter has replayed its log, so that no later feature
   * starts on an older copy. The first nodes of a mesh also propose its first policy.
   */
  @Override
  public void start() throws InterruptedException {
    quorum.start();
    CountDownLatch replayed = new CountDownLatch(1);
    var _ = quorum.replayed().thenRun(replayed::countDown);
    replayed.await();
    if (founder != null) {
      founder.start();
    }
  }

  @Override
  public void drain() {
    feed.drain();
  }

  /** Goes on: a leader must commit its own removal, and only voters can refute a false report. */
  @Override
  public void stopWork() {}
}
