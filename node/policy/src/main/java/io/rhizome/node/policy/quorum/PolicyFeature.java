// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.feature.PublicService;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.enrollment.ExcerptIndex;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.quorum.peers.EpochExchangeService;
import io.rhizome.node.policy.quorum.peers.FeedPace;
import io.rhizome.node.policy.quorum.peers.GrpcVoterTransport;
import io.rhizome.node.policy.quorum.peers.PolicyFeedService;
import io.rhizome.node.policy.quorum.peers.RaftService;
import io.rhizome.node.policy.quorum.peers.VotingEpoch;
import io.rhizome.node.policy.revocations.RevocationSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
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
      NodeId self,
      String mesh,
      QuorumMember quorum,
      PolicyStore store,
      BooleanSupplier awaited,
      Epochs epochs,
      RecoveryStart recovery,
      EpochExchangeService exchange,
      GrpcVoterTransport voters,
      Function<NodeId, FeedPace> pace,
      Predicate<NodeId> metered,
      Predicate<NodeId> atLeaf,
      Function<PolicyImage, Optional<ExcerptIndex>> indexes,
      @Nullable BootstrapProposer founder,
      KnownMembers members,
      Supplier<List<Problem>> problems) {
    this.problems = problems;
    this.mesh = mesh;
    this.quorum = quorum;

    this.exchange = exchange;
    this.voters = voters;
    this.feed =
        new PolicyFeedService(
            self,
            quorum.store(),
            new VotingEpoch(epochs, quorum::voterEpoch),
            pace,
            atLeaf,
            indexes,
            quorum.thread());
    this.service =
        new PolicyService(
            mesh, metered, store, new PolicyRecoveryPort(epochs::current, recovery), awaited);
    this.founder = founder;
    this.members = members;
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

  /** See {@link PolicyService#applyRevocations}. */
  public void applyRevocations(Supplier<RevocationSet> known) {
    service.applyRevocations(known);
  }

  /** See {@link PolicyService#setFarNodes}. */
  public void setFarNodes(PolicyService.FarNodes source) {
    service.setFarNodes(source);
  }

  /** See {@link PolicyService#checkVectors}. */
  public void checkVectors(PolicyService.VectorCheck check) {
    service.checkVectors(check);
  }

  /** See {@link PolicyService#refuseLosses}. */
  public void refuseLosses(PolicyService.Losses losses) {
    service.refuseLosses(losses);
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
    var unused = quorum.replayed().thenRun(replayed::countDown);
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
