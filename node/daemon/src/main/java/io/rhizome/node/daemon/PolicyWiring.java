// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.base.runtime.BackgroundTask;
import io.rhizome.node.mesh.cluster.RevocationNotice;
import io.rhizome.node.mesh.members.KnownMember;
import io.rhizome.node.mesh.transport.MeshServer;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.NodePolicyStore;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.ProposalGuard;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.enrollment.FleetExcerpts;
import io.rhizome.node.policy.enrollment.Founding;
import io.rhizome.node.policy.enrollment.MeshRules;
import io.rhizome.node.policy.enrollment.PolicyReadiness;
import io.rhizome.node.policy.enrollment.VotingRights;
import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.node.policy.join.AddressCalls;
import io.rhizome.node.policy.join.EnrollmentsWriter;
import io.rhizome.node.policy.join.RevocationClient;
import io.rhizome.node.policy.join.RevocationInquiry;
import io.rhizome.node.policy.join.VoterSearch;
import io.rhizome.node.policy.origins.EnrollmentExchange;
import io.rhizome.node.policy.origins.FarEnrollments;
import io.rhizome.node.policy.origins.FarNodeRule;
import io.rhizome.node.policy.origins.MeshVerifier;
import io.rhizome.node.policy.origins.PolicyRefusals;
import io.rhizome.node.policy.quorum.BootstrapDecision;
import io.rhizome.node.policy.quorum.BootstrapProposer;
import io.rhizome.node.policy.quorum.DeliveredPolicy;
import io.rhizome.node.policy.quorum.PolicyCopyFile;
import io.rhizome.node.policy.quorum.PolicyFeature;
import io.rhizome.node.policy.quorum.PolicyRecoveryPort;
import io.rhizome.node.policy.quorum.PolicyService;
import io.rhizome.node.policy.quorum.ProtectionAdvice;
import io.rhizome.node.policy.quorum.QuorumConfig;
import io.rhizome.node.policy.quorum.QuorumDependencies;
import io.rhizome.node.policy.quorum.QuorumMember;
import io.rhizome.node.policy.quorum.RecoveryStart;
import io.rhizome.node.policy.quorum.VoterDirectory;
import io.rhizome.node.policy.quorum.VoterLinks;
import io.rhizome.node.policy.quorum.peers.EpochExchangeService;
import io.rhizome.node.policy.quorum.peers.FeedHeartbeat;
import io.rhizome.node.policy.quorum.peers.GrpcEpochExchange;
import io.rhizome.node.policy.quorum.peers.GrpcPolicySource;
import io.rhizome.node.policy.quorum.peers.GrpcVoterTransport;
import io.rhizome.node.policy.quorum.peers.PolicyFeedService;
import io.rhizome.node.policy.quorum.peers.VotingEpoch;
import io.rhizome.node.policy.raft.AtomixPolicyStore;
import io.rhizome.node.policy.raft.FencedTransport;
import io.rhizome.node.policy.raft.VoterConfig;
import io.rhizome.node.policy.raft.disk.LogSpace;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.policy.resources.KnownRules;
import io.rhizome.node.policy.resources.ResourceRules;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.revocations.RevokingStore;
import io.rhizome.node.policy.revocations.UnprotectedPolicy;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.node.policy.sites.SiteSpecs;
import io.rhizome.node.policy.time.ElapsedTime;
import io.rhizome.store.state.ReserveFile;
import java.io.IOException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/** Wires the policy store, and the enrollment of nodes and clients that policy decides. */
final class PolicyWiring {
  private static final long RECONCILE_MILLIS = 2_000;

  private static final Duration RESERVE_CHECK_PERIOD = Duration.ofSeconds(10);

  final Access access;

  final PolicyRouting routing;
  final PolicyReadiness first;
  final VoterSearch voterSearch;
  final MeshVerifier verifier;
  final Epochs epochs;
  final Revocations revocations;
  final RevokingStore store;

  final FarEnrollments farEnrollments;
  final AddressCalls strangers;
  private final FleetExcerpts excerpts;
  private final GrpcVoterTransport voters;
  private final PolicyRefusals refused;
  private final VotingRights votingRights;
  private final QuorumMember quorum;
  private final ClusterWiring cluster;
  private final Executor blocking;

  PolicyWiring(ClusterWiring cluster, RevocationNotice revocation) throws IOException {
    this.cluster = cluster;
    blocking = cluster.runtime.blockingPool(cluster.shutdown, "rhizome-policy-files");
    epochs = openEpochs();
    refused = new PolicyRefusals(cluster.enrolled::name, cluster.runtime::nanos);
    verifier =
        new MeshVerifier(
            cluster.meshId,
            cluster.enrolled::current,
            () -> epochs.current().map(EpochStatement::number).orElse(0L),
            refused::add,
            new FarNodeRule(cluster.id, PolicyWiring::findLeaves));
    farEnrollments =
        new FarEnrollments(
            cluster.identity,
            cluster.enrolled,
            this::trustedPolicy,
            verifier,
            node -> cluster.links.prices().isLeaf(cluster.traffic.siteOf(node)),
            node ->
                cluster
                    .membership
                    .get()
                    .member(node)
                    .filter(member -> member.status().usable())
                    .isPresent());
    excerpts =
        new FleetExcerpts(
            new FleetExcerpts.Rules(PolicyWiring::findLeaves, WaveSites::findEnds),
            () -> store().status().voters());
    strangers = new AddressCalls(cluster.loops, cluster.tls.clientOfStrangers(), cluster.tunnels);
    votingRights = new VotingRights(cluster.enrolled::current, epochs::current);
    voters = new GrpcVoterTransport(cluster.channels, votingRights::accepts);
    revocations =
        new Revocations(
            cluster.state.in("policy"),
            cluster.enrolled,
            verifier::signatures,
            cluster.runtime::wallMillis,
            blocking);
    ProposalGuard rules = leaderRules();
    quorum = cluster.shutdown.add(openQuorum(rules));
    // Only the first start of an initial node may precede the mesh's first policy.
    long leastVersion =
        Math.max(cluster.enrollments.known().leastPolicyVersion(), cluster.isFirstStart() ? 0 : 1);
    PolicyStore shown =
        cluster.shutdown.add(
            new NodePolicyStore(
                quorum.store(),
                leastVersion,
                cluster.enrolled::name,
                quorum.thread(),
                cluster.runtime::nanos));
    revocations.follow(shown);
    farEnrollments.refuseSuccessorsOf(revocations::isDeleted);
    store =
        new RevokingStore(
            cluster.id,
            shown,
            revocations,
            rules,
            verifier,
            farEnrollments::addTo,
            delay ->
                task ->
                    cluster.runtime.delayed(delay).execute(() -> cluster.blocking.execute(task)));
    access =
        cluster.shutdown.add(
            Access.watching(
                store(),
                cluster.self.region(),
                cluster.runtime::nanos,
                cluster.runtime::wallMillis));
    access.refuseDeleted(revocations::isDeleted);
    routing =
        PolicyRouting.watching(
            store(),
            cluster.enrolled::current,
            KnownRules.get().routers(),
            () -> LocalTime.ofInstant(cluster.runtime.wall().instant(), ZoneOffset.UTC));
    cluster.enrolled.onChange(now -> routing.onEnrollments());
    // Created last, so that access and routing have the policy when it counts as arrived.
    first = new PolicyReadiness(store(), leastVersion, quorum.replayed());
    access.closeWhile(first::isAwaited);
    voterSearch = openVoterSearch(revocation);
  }

  private static Predicate<String> findLeaves(PolicySnapshot policy) {
    return SiteSpecs.of(policy)::isLeaf;
  }

  private boolean takesExcerpt(NodeId node) {
    return cluster.links.prices().takesExcerpt(cluster.traffic.siteOf(node));
  }

  /** Returns a source of the addresses at which nodes that are out of contact may be. */
  Supplier<List<Endpoint>> leadsAndSeeds() {
    Supplier<List<Endpoint>> leads = cluster.peerAddresses.inTurn();
    // A seed's name may lead to nodes that have joined since.
    return () ->
        Stream.concat(leads.get().stream(), cluster.advertisement.otherSeeds().stream())
            .distinct()
            .toList();
  }

  private VoterSearch openVoterSearch(RevocationNotice revocation) {
    return new VoterSearch(
        cluster.identity,
        cluster.meshId,
        cluster.enrolled,
        new EnrollmentExchange(
            cluster.id,
            cluster.enrolled,
            store,
            verifier,
            node ->
                takesExcerpt(node)
                    ? excerpts.of(store.image()).filter(index -> index.serves(node))
                    : Optional.empty()),
        epochs,
        revocations,
        cluster.state,
        new VoterSearch.Ports(
            quorum.store()::status,
            cluster.membership,
            leadsAndSeeds(),
            cluster.peers,
            strangers,
            quorum::onReferral,
            revocation::onRevoked,
            blocking),
        cluster.runtime.nanos());
  }

  PolicyStore store() {
    return store;
  }

  /** Passes on the lead of the voters. Call while peers still reach this node. Blocks briefly. */
  void handOver() throws InterruptedException {
    quorum.handOver();
  }

  private PolicyImage policyForRecovery(NodeId caller) {
    return votingRights.accepts(caller)
        ? farEnrollments.addTo(trustedPolicy()).select(key -> true)
        : PolicyImage.EMPTY;
  }

  private PolicyImage trustedPolicy() {
    return quorum.store().image();
  }

  private int countPossibleVoters() {
    return (int)
        cluster.enrolled.current().nodes().stream()
            .filter(node -> votingRights.accepts(node.id()))
            .count();
  }

  private Epochs openEpochs() throws IOException {
    return new Epochs(
        cluster.meshId,
        epoch -> cluster.enrolled.current().trust().accepts(epoch),
        PolicyCopyFile.epochIn(cluster.state.in("policy")));
  }

  /**
   * Returns the room that a voter holds for a full disk. Refills it, and frees it once the vote is
   * gone.
   */
  private ReserveFile openVoterReserve() {
    ReserveFile reserve =
        new ReserveFile(cluster.state.in("policy").path(), LogSpace.RESERVE_BYTES);
    VoterDirectory voter = VoterDirectory.in(cluster.state.in("policy"));
    cluster.shutdown.add(
        cluster.runtime.every(
            RESERVE_CHECK_PERIOD,
            () -> {
              if (voter.exists()) {
                reserve.fillIfSpare();
              } else {
                reserve.delete();
              }
            }));
    return reserve;
  }

  private ProposalGuard leaderRules() {
    ResourceRules resources = new ResourceRules();
    MeshRules rules =
        new MeshRules(
            cluster.meshId,
            cluster.enrollments.founding(),
            resources::check,
            cluster.runtime::wallMillis);
    return (policy, proposal) -> {
      rules.check(policy, proposal);
      revocations.check(proposal);
      UnprotectedPolicy.check(policy, proposal);
      FallbackSpec.requireFinishedUpgrade(policy, proposal);
    };
  }

  private QuorumMember openQuorum(ProposalGuard rules) throws IOException {
    ReserveFile reserve = openVoterReserve();
    QuorumDependencies.VoterOpening opening =
        (directory, label, otherVoters, welcome, gone, thread) -> {
          reserve.fillIfSpare();
          return AtomixPolicyStore.start(
              VoterConfig.of(directory, cluster.id, otherVoters, welcome, gone)
                  .sealedBy(NodeSealing.cipherIfSealed(cluster.seal, directory))
                  .backedBy(this::countPossibleVoters, reserve::release)
                  .verifiedBy(verifier),
              new FencedTransport(voters, epochs, label),
              rules,
              thread,
              new ElapsedTime(cluster.runtime::nanos, cluster.runtime::wallMillis));
        };
    Executor answers = cluster.runtime.callbackPool(cluster.shutdown, "rhizome-policy-answers");
    return new QuorumMember(
        new QuorumConfig(
            cluster.state.in("policy"),
            cluster.id,
            cluster.enrollments.known().founder().orElseThrow(),
            new BootstrapDecision(
                cluster.id,
                cluster.neverHadPolicy(),
                cluster.enrollments.known().nodes().size() > 1),
            cluster.config.policy().replaceVoterAfter(),
            cluster.seal),
        new QuorumDependencies(
            new GrpcPolicySource(
                cluster.channels, votingRights::accepts, epochs, verifier, answers),
            opening,
            voters::invite,
            new GrpcEpochExchange(cluster.peers, epochs, answers)::ask,
            epochs,
            cluster.membership,
            cluster.enrolled,
            farEnrollments::addTo,
            new VoterLinks(
                cluster.links::isMetered, cluster.links::dialsOutOnly, cluster.links::prices),
            cluster.runtime),
        blocking);
  }

  /** Applies the enrollments and revocations of policy from now on. */
  void followEnrollments(GossipLoop gossip, MeshServer mesh, RevocationNotice revocation)
      throws SSLException {
    RevocationInquiry inquiry =
        new RevocationInquiry(gossip::view, cluster.config.seeds(), cluster.peerAddresses.inTurn());
    RevocationClient asking =
        new RevocationClient(
            cluster.loops, cluster.tls, cluster.tunnels, voterSearch::onCalledRevoked);
    cluster.enrolled.onChange(now -> mesh.closeRevoked());
    cluster.enrolled.onChange(now -> now.revocation(cluster.id).ifPresent(revocation::onRevoked));
    cluster.enrolled.current().revocation(cluster.id).ifPresent(revocation::onRevoked);
    EnrollmentsWriter writer =
        new EnrollmentsWriter(
            cluster.enrollmentFile,
            cluster.enrolled::current,
            saved ->
                store.snapshot().isExcerpt()
                    && store.status().voters().stream().allMatch(saved::isNode),
            quorum::saveCopy,
            blocking);
    cluster.enrolled.onChange(now -> writer.update());
    cluster.enrolled.watchPolicy(store);
    quorum.repeat(RECONCILE_MILLIS, writer::update);
    quorum.repeat(
        RECONCILE_MILLIS,
        () ->
            refused.checkMembers(
                cluster.enrolled.current().policy().version(), quorum.store().status()));
    BackgroundTask saving =
        new BackgroundTask(
            blocking,
            () ->
                revocation.reconcile(
                    cluster.enrolled.isNode(cluster.id), store().status().ageNanos()));
    revocation.whenReported(text -> saving.start(), Runnable::run);
    quorum.repeat(
        RECONCILE_MILLIS,
        () -> {
          if (revocation.isReported()) {
            saving.start();
          }
        });
    quorum.repeat(RECONCILE_MILLIS, () -> inquiry.tick(quorum.store().status(), asking::ask));
    quorum.repeat(RECONCILE_MILLIS, () -> voterSearch.tick(cluster.runtime.nanos()));
  }

  DeliveredPolicy delivered() {
    return new DeliveredPolicy(
        cluster.meshId, quorum, epochs, verifier, excerpts, this::takesExcerpt);
  }

  /** Creates the feature, with the checks of proposals that other subjects contribute. */
  PolicyFeature feature(
      PolicyService.FarNodes farNodes,
      PolicyService.VectorCheck vectors,
      PolicyService.Losses losses) {
    Founding founding = cluster.enrollments.founding();
    BootstrapProposer founder =
        founding == null
            ? null
            : new BootstrapProposer(
                founding,
                cluster.identity,
                store(),
                cluster.enrolled,
                quorum.thread(),
                cluster.runtime);
    RecoveryStart recovery =
        new RecoveryStart(
            quorum,
            verifier,
            revocations::current,
            new GrpcEpochExchange(cluster.peers, epochs, blocking)::fetchPolicy);
    PolicyService service =
        new PolicyService(
            cluster.meshId,
            node -> cluster.links.to(node).isMetered(),
            store,
            new PolicyRecoveryPort(epochs::current, recovery),
            first::isAwaited,
            revocations::current,
            farNodes,
            vectors,
            losses);
    PolicyFeedService feed =
        new PolicyFeedService(
            cluster.id,
            quorum.store(),
            new VotingEpoch(epochs, quorum::voterEpoch),
            follower -> FeedHeartbeat.on(cluster.links.to(follower), access.strictestMaxAgeNanos()),
            this::takesExcerpt,
            excerpts::of,
            quorum.thread());
    return new PolicyFeature(
        cluster.meshId,
        quorum,
        service,
        feed,
        new EpochExchangeService(
            epochs, quorum.store()::status, this::policyForRecovery, cluster.blocking),
        voters,
        founder,
        cluster.members,
        () ->
            Stream.of(
                    refused.problem(),
                    quorum.lostLog(() ->
                        cluster.members.all().stream()
                            .filter(member -> member.id().equals(cluster.id))
                            .map(KnownMember::name)
                            .findFirst()
                            .orElse(cluster.id.shortName())),
                    ProtectionAdvice.of(store))
                .flatMap(Optional::stream)
                .toList());
  }
}
