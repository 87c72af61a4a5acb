// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.decisions.exchange;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.DecisionServiceGrpc;
import io.rhizome.mesh.v1.ExchangeDecisionsRequest;
import io.rhizome.mesh.v1.ExchangeDecisionsResponse;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.RoundDriver;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.CallingPeer;
import io.rhizome.node.mesh.transport.LinkProfiles;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.models.decisions.Decision;
import io.rhizome.node.models.decisions.DecisionExchange;
import io.rhizome.node.models.decisions.Decisions;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Drives the {@link DecisionExchange}. It has no timer while the node owes no call. */
public final class DecisionsFeature implements Feature {
  private static final Logger log = LoggerFactory.getLogger(DecisionsFeature.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);

  /** The longest wait for the decisions of a peer that was just met. */
  private static final Duration HEARING_LIMIT = Duration.ofSeconds(3);

  /** As long as a leaf's answer about a far model is fresh. */
  private static final long FAR_PERIOD_NANOS = 30_000_000_000L;

  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final Decisions decisions;
  private final Membership membership;
  private final KnownMembers members;
  private final PolicyEnrolledMembers enrolled;
  private final PeerCalls peers;
  private final LinkProfiles links;
  private final NodeRuntime runtime;
  private final RoundDriver driver;
  private final Set<Decision> changed = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean stepWaits = new AtomicBoolean();

  /** The view that {@link #heard} refers to; null before the first step. */
  private volatile @Nullable MembershipView handled;

  private volatile CompletableFuture<Void> heard = DONE;

  // The following fields are confined to the driver.
  private final DecisionExchange exchange;
  private long farNanos;

  public DecisionsFeature(
      NodeId self,
      Decisions decisions,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      PeerCalls peers,
      LinkProfiles links,
      NodeRuntime runtime,
      ShutdownSequence shutdown) {
    this.decisions = decisions;
    this.membership = membership;
    this.members = members;
    this.enrolled = enrolled;
    this.peers = peers;
    this.links = links;
    this.runtime = runtime;
    exchange = new DecisionExchange(self, decisions.register(), new PolicyRules());
    driver = shutdown.add(runtime.rounds("decisions", new Rounds()));
    farNanos = nanos();
    decisions.setHeard(this::whenHeard);
    decisions.onChange(decision -> {
      changed.add(decision);
      requestStep();
    });
  }

  @Override
  public List<PeerService> peerServices() {
    return List.of(PeerService.of(new Service()));
  }

  @Override
  public void start() {
    membership.onChange(view -> requestStep());
    requestStep();
  }

  private long nanos() {
    return runtime.nanos();
  }

  private void requestStep() {
    if (!stepWaits.getAndSet(true)) {
      driver.execute(this::step);
    }
  }

  private CompletableFuture<Void> whenHeard() {
    MembershipView known = handled;
    boolean current = known != null && known.version() == membership.get().version();
    if (current && heard.isDone()) {
      return DONE;
    }
    CompletableFuture<Void> answered =
        driver
            .submit(() -> {
              step();
              return true;
            })
            .thenCompose(stepped -> heard)
            .exceptionally(tooManyWait -> null);
    return runtime.completeOnTimeout(answered, null, HEARING_LIMIT);
  }

  private void step() {
    stepWaits.set(false);
    MembershipView view = membership.get();
    MembershipView known = handled;
    if (known == null || known.version() != view.version()) {
      exchange.onView(nanos(), view);
    }
    List<Decision> news = List.copyOf(changed);
    news.forEach(changed::remove);
    exchange.onChange(nanos(), news);
    decisions.register().makeRoom(this::heldNames);
    if (!exchange.isAsking()) {
      heard.complete(null);
    } else if (heard.isDone()) {
      heard = new CompletableFuture<>();
    }
    handled = view;
    exchange.takeDue(nanos()).forEach(this::call);
    driver.wake();
  }

  private Set<String> heldNames() {
    return members.all().stream()
        .flatMap(member -> member.models().stream())
        .map(Residency::model)
        .collect(Collectors.toSet());
  }

  private void call(DecisionExchange.Call call) {
    var _ =
        peers
            .call(
                call.peer(),
                DecisionServiceGrpc.getExchangeMethod(),
                call.request(),
                PeerCalls.within(CALL_TIMEOUT))
            .whenCompleteAsync(
                (answer, failure) -> {
                  if (failure != null) {
                    log.debug("no exchange of decisions with {}", call.peer().shortName(), failure);
                  }
                  exchange.onEnd(nanos(), call, answer);
                  step();
                },
                driver);
  }

  @Override
  public void drain() {
    driver.close();
  }

  private boolean seesFarMembers() {
    return !membership.far().fetched().members().isEmpty();
  }

  private final class Rounds implements RoundDriver.Rounds {
    @Override
    public boolean hasWork() {
      return exchange.hasWork() || seesFarMembers();
    }

    @Override
    public void runRound() {
      if (nanos() - farNanos >= FAR_PERIOD_NANOS) {
        farNanos = nanos();
        exchange.askForFarNames(farNanos);
      }
      step();
    }

    @Override
    public long intervalNanos() {
      return INTERVAL.toNanos();
    }

    @Override
    public boolean canSleep() {
      return !exchange.hasWork();
    }
  }

  private final class PolicyRules implements DecisionExchange.Rules {
    @Override
    public String siteOf(NodeId member) {
      return enrolled.labels(member).getOrDefault("site", "");
    }

    @Override
    public boolean isLeaf(String site) {
      return links.prices().isLeaf(site);
    }

    @Override
    public NodeRights rights(NodeId member) {
      Roster.Entry limited = enrolled.current().limited(member);
      return limited == null ? NodeRights.ALL : limited.rights();
    }

    @Override
    public long stepLimit() {
      return runtime.wallMillis() / 1_000;
    }
  }

  /** Answers once the caller's news are on disk, because the caller does not repeat them. */
  private final class Service extends DecisionServiceGrpc.DecisionServiceImplBase {
    @Override
    public void exchange(
        ExchangeDecisionsRequest request, StreamObserver<ExchangeDecisionsResponse> observer) {
      NodeId caller = CallingPeer.KEY.get();
      var _ =
          driver
              .submit(() -> exchange.answer(caller, request))
              .thenCompose(answer -> decisions.saved().thenApply(done -> answer))
              .whenComplete((answer, failure) -> {
                if (failure == null) {
                  observer.onNext(answer);
                  observer.onCompleted();
                } else {
                  observer.onError(Status.UNAVAILABLE.withCause(failure).asException());
                }
              });
    }
  }
}
