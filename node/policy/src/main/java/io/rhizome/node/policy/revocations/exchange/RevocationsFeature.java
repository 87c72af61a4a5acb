// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.revocations.exchange;

import io.grpc.MethodDescriptor;
import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.CompareRevocationsRequest;
import io.rhizome.mesh.v1.CompareRevocationsResponse;
import io.rhizome.mesh.v1.RevocationServiceGrpc;
import io.rhizome.mesh.v1.SwapRevocationsRequest;
import io.rhizome.mesh.v1.SwapRevocationsResponse;
import io.rhizome.node.base.problem.GrowthLimit;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.gossip.ExchangePartners;
import io.rhizome.node.mesh.gossip.ExchangeSchedule;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.Epochs;
import io.rhizome.node.policy.PolicyStatus;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.revocations.RevocationSet;
import io.rhizome.node.policy.revocations.Revocations;
import io.rhizome.node.policy.revocations.RevokingStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges revocations with peers. On the leader, it also commits those that policy lacks. It has
 * no timer while the node owes no exchange and policy lacks nothing.
 */
public final class RevocationsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(RevocationsFeature.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** The voters get this time to bring their revocation to the peers, who then only confirm it. */
  private static final Duration FEED_TIME = Duration.ofSeconds(5);

  private static final Backoff COMMIT_PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(2), TimeUnit.SECONDS.toNanos(30));

  private static final GrowthLimit LIMIT =
      new GrowthLimit(
          ProblemKind.NODE_LIMIT_NEAR,
          "bytes of revocations",
          RevocationSet.MAX_BYTES,
          "let API keys expire in place of deleting them; beyond the limit, a deletion needs a majority and may be lost in a recovery");

  private final NodeId self;
  private final Revocations revocations;
  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final PeerCalls peers;
  private final LinkProfiles links;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final RevokingStore policy;
  private final ExchangeSchedule schedule = new ExchangeSchedule();
  private final PolicyGaps gaps = new PolicyGaps();
  private final RevocationService service;
  private final RoundDriver driver;

  // The following fields are confined to the driver.
  private long leafDigest;
  private boolean committing;
  private boolean commitDue = true;
  private long commitNanos;
  private long commitPauseNanos;

  public RevocationsFeature(
      NodeId self,
      Revocations revocations,
      RevokingStore policy,
      Epochs epochs,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      LinkProfiles links,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.self = self;
    this.revocations = revocations;
    this.membership = membership;
    this.enrolled = enrolled;
    this.peers = peers;
    this.links = links;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;
    this.policy = policy;
    service = new RevocationService(revocations, epochs, schedule::onAgreed);
    driver = shutdown.add(runtime.rounds("revocations", new Rounds()));
    commitNanos = nanos();
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(service).blockingOn(blocking));
  }

  @Override
  public void start() {
    driver.execute(() -> leafDigest = service.index().digest(RevocationIndex.LEAF_BUCKETS));
    revocations.onGrowth(source -> driver.execute(() -> onGrowth(source)));
    membership.onChange(this::onView);
    onView(membership.get());
    Runnable stop =
        PolicyWatcher.ofKinds(
            policy,
            kind ->
                gaps.exist()
                    || kind.equals(EnrollmentKind.REVOKED.text())
                    || kind.equals(EnrollmentKind.MESH_KEY.text()),
            changed -> driver.execute(this::findGaps));
    shutdown.add(stop::run);
  }

  private long nanos() {
    return runtime.nanos();
  }

  private ExchangePartners partners(MembershipView view) {
    return new ExchangePartners(view, links.prices()::isLeaf, member -> true);
  }

  private void onView(MembershipView view) {
    schedule.onView(nanos(), view, partners(view).partners());
    driver.wake();
  }

  private void onGrowth(Revocations.Source source) {
    ExchangePartners choice = partners(membership.get());
    long digest = service.index().digest(RevocationIndex.LEAF_BUCKETS);
    // The two ends of an exchange take different times, so that one call serves both.
    long delayNanos =
        source == Revocations.Source.POLICY
            ? runtime.entropy().nextLong(FEED_TIME.toNanos(), 2 * FEED_TIME.toNanos())
            : 0;
    for (NodeId peer : choice.audience()) {
      if (digest != leafDigest || bucketsFor(choice, peer) == RevocationIndex.ALL_BUCKETS) {
        schedule.owe(peer, nanos() + delayNanos);
      }
    }
    leafDigest = digest;
    exchangeDue();
    findGaps();
  }

  private long bucketsFor(ExchangePartners choice, NodeId peer) {
    return choice.isAtLeaf(peer) || choice.isAtLeaf(self)
        ? RevocationIndex.LEAF_BUCKETS
        : RevocationIndex.ALL_BUCKETS;
  }

  private void findGaps() {
    gaps.onChange(nanos(), revocations.current(), policy.image());
    commitDue = true;
    driver.wake();
  }

  private void exchangeDue() {
    for (NodeId peer : schedule.takeDue(nanos())) {
      var _ =
          new RevocationExchange(service, new RemotePeer(peer))
              .run(bucketsFor(partners(membership.get()), peer))
              .whenComplete((done, failure) -> onExchangeEnd(peer, failure));
    }
  }

  private void onExchangeEnd(NodeId peer, @Nullable Throwable failure) {
    boolean failed = failure != null;
    if (failed) {
      log.debug("no exchange of revocations with {}", peer.shortName(), failure);
    }
    schedule.onEnd(nanos(), peer, failed);
    driver.wake();
    driver.hasten();
  }

  /** After a refusal, only a change of policy, of the revocations or of the leader can help. */
  private void commitIfLeading(PolicyStatus status) {
    if (status.role() != PolicyStatus.Role.LEADER) {
      commitDue = true;
    } else if (commitDue && !committing && gaps.lacksRevocations() && nanos() - commitNanos >= 0) {
      commitDue = false;
      committing = true;
      var _ = policy.commitMissing().thenAcceptAsync(this::onCommitEnd, driver);
    }
  }

  private void onCommitEnd(boolean decided) {
    committing = false;
    commitDue |= !decided;
    commitPauseNanos = decided ? 0 : COMMIT_PAUSE_NANOS.next(commitPauseNanos);
    commitNanos = nanos() + commitPauseNanos;
  }

  @Override
  public List<Problem> problems() {
    String name = enrolled.name(self).orElse(self.shortName());
    List<Problem> problems = new ArrayList<>(gaps.problems(nanos(), name));
    // All nodes have about the same revocations, so the leader reports for them.
    LIMIT
        .checkOwn("revocations", revocations.current().bytes())
        .filter(near -> policy.status().role() == PolicyStatus.Role.LEADER)
        .ifPresent(problems::add);
    return problems;
  }

  @Override
  public void drain() {
    driver.close();
  }

  private final class Rounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return schedule.hasWork() || gaps.exist();
    }

    @Override
    public void runRound() {
      exchangeDue();
      PolicyStatus status = policy.status();
      gaps.onStatus(nanos(), status);
      commitIfLeading(status);
    }

    @Override
    public long intervalNanos() {
      return INTERVAL.toNanos();
    }
  }

  private final class RemotePeer implements RevocationExchange.Peer {
    private final NodeId peer;

    RemotePeer(NodeId peer) {
      this.peer = peer;
    }

    @Override
    public CompletionStage<CompareRevocationsResponse> compare(CompareRevocationsRequest request) {
      return call(RevocationServiceGrpc.getCompareMethod(), request);
    }

    @Override
    public CompletionStage<SwapRevocationsResponse> swap(SwapRevocationsRequest request) {
      return call(RevocationServiceGrpc.getSwapMethod(), request);
    }

    private <Q, R> CompletionStage<R> call(MethodDescriptor<Q, R> method, Q request) {
      return peers
          .call(peer, method, request, PeerCalls.within(CALL_TIMEOUT))
          .thenApplyAsync(answer -> answer, blocking);
    }
  }
}
