// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.gossip.Backoff;
import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.IntroduceRequest;
import io.rhizome.mesh.v1.IntroduceResponse;
import io.rhizome.mesh.v1.IntroductionServiceGrpc;
import io.rhizome.mesh.v1.WitnessedEnrollment;
import io.rhizome.node.base.runtime.SlowingSchedule;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.transport.Lane;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerCalls;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.join.AddressCalls;
import io.rhizome.node.policy.origins.FarEnrollments;
import io.rhizome.store.state.StateDirectory;
import io.rhizome.store.state.StateFile;
import io.rhizome.store.state.StateFormat;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the leaves of a protected mesh learn each other's enrollments while no directory is in
 * reach. A node keeps its own witnessed enrollment on disk for that time. It shows it at the
 * addresses that gossip tries, and asks the members there for the enrollments of those that came
 * before.
 */
final class Introductions {
  private static final Logger log = LoggerFactory.getLogger(Introductions.class);
  private static final StateFormat<WitnessedEnrollment> FORMAT =
      StateFormat.fetched(NodeFiles.codecOf(WitnessedEnrollment.parser()));

  /** The longest pause bounds the time until a leaf learns of one that has come later. */
  private static final Backoff PAUSE_NANOS =
      new Backoff(TimeUnit.SECONDS.toNanos(4), TimeUnit.SECONDS.toNanos(60));

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final Membership membership;
  private final PolicyEnrolledMembers enrolled;
  private final MeshChannels channels;
  private final Executor blocking;
  private final DirectoryClient client;
  private final FarEnrollments enrollments;
  private final FallbackSeeds fallbackSeeds;
  private final AddressCalls addresses;
  private final Supplier<List<Endpoint>> leads;
  private final StateFile<WitnessedEnrollment> file;
  private final SlowingSchedule asking = new SlowingSchedule();
  private @Nullable WitnessedEnrollment saved;
  private volatile boolean learned;
  private long pauseNanos;
  private long lastNanos;
  private int turn;

  /** Reads the stored enrollment, which blocks. */
  Introductions(
      DirectoryClient client,
      FarEnrollments enrollments,
      FallbackSeeds fallbackSeeds,
      AddressCalls addresses,
      Supplier<List<Endpoint>> leads,
      StateDirectory state,
      Membership membership,
      PolicyEnrolledMembers enrolled,
      MeshChannels channels,
      Executor blocking) {
    this.membership = membership;
    this.enrolled = enrolled;
    this.channels = channels;
    this.blocking = blocking;
    this.client = client;
    this.enrollments = enrollments;
    this.fallbackSeeds = fallbackSeeds;
    this.addresses = addresses;
    this.leads = leads;
    file = state.in("policy").file("own-admission", FORMAT);
    saved = file.read().orElse(null);
    enrollments.learn(Stream.ofNullable(saved).toList());
  }

  /** Call it every few seconds, from one thread; blocks. */
  void tick(long nowNanos) {
    if (!client.isLeaf() || !enrolled.current().isProtected()) {
      return;
    }
    boolean alone = client.directories().isEmpty();
    keepOwn(nowNanos, !alone);
    if (!alone || learned) {
      learned = false;
      pauseNanos = 0;
    }
    if (alone && (pauseNanos == 0 || nowNanos - lastNanos >= pauseNanos)) {
      lastNanos = nowNanos;
      pauseNanos = PAUSE_NANOS.next(pauseNanos);
      introduce();
    }
  }

  private void keepOwn(long nowNanos, boolean mayAsk) {
    WitnessedEnrollment own = enrollments.own().orElse(null);
    if (own != null && !own.equals(saved)) {
      saved = own;
      file.writeEventually(own);
    }
    if (!mayAsk || !enrollments.needsOwn()) {
      asking.restart();
    } else if (asking.isDue(nowNanos)) {
      asking.onAttempt(nowNanos);
      logFailure(client.askForEnrollment(membership.get().self()));
    }
  }

  private void introduce() {
    boolean knowsAll = !enrolled.current().policy().lacksFarNodes();
    IntroduceRequest.Builder builder = IntroduceRequest.newBuilder().setKnowsAll(knowsAll);
    enrollments.own().ifPresent(builder::setOwn);
    if (knowsAll && !builder.hasOwn()) {
      return;
    }
    enrollments.keptNodes().forEach(known -> builder.addKnown(known.prefix()));
    IntroduceRequest request = builder.build();
    MembershipView view = membership.get();
    List<Member> peers =
        view.members().values().stream()
            .filter(member -> member.status().usable() && !member.id().equals(view.self()))
            .toList();
    Set<Endpoint> present =
        view.members().values().stream()
            .filter(member -> member.status().usable())
            .map(member -> member.state().mesh())
            .collect(Collectors.toSet());
    for (Endpoint lead : leads.get()) {
      if (!present.contains(lead)) {
        learnFrom(
            addresses
                .call(lead, IntroductionServiceGrpc.getIntroduceMethod(), request)
                .thenApply(AddressCalls.Answer::message));
      }
    }
    // All leaves show their enrollments at the meeting points, so those know the most.
    List<Member> points = peers.stream().filter(fallbackSeeds::contains).toList();
    List<Member> asked = points.isEmpty() ? peers : points;
    if (!knowsAll && !asked.isEmpty() && request.getKnownCount() < FarEnrollments.MAX_KEPT) {
      NodeId peer = asked.get(Math.floorMod(turn++, asked.size())).id();
      learnFrom(
          channels
              .calls(Lane.CONTROL)
              .call(
                  peer,
                  IntroductionServiceGrpc.getIntroduceMethod(),
                  request,
                  PeerCalls.within(TIMEOUT)));
    }
  }

  private void learnFrom(CompletableFuture<IntroduceResponse> call) {
    logFailure(
        call.thenAcceptAsync(
            answer -> {
              if (enrollments.learn(
                  answer.getEnrollmentsList().stream().limit(FarEnrollments.MAX_PASSED).toList())) {
                learned = true;
              }
            },
            blocking));
  }

  private static void logFailure(CompletableFuture<?> call) {
    var _ =
        call.exceptionally(failure -> {
          log.debug("a node has sent no admissions: {}", failure.getMessage());
          return null;
        });
  }
}
