// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.base.runtime.ShutdownSequence;
import io.rhizome.node.mesh.cluster.Membership;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.members.KnownMembers;
import io.rhizome.node.mesh.transport.MeshChannels;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.enrollment.PolicyEnrolledMembers;
import io.rhizome.node.policy.join.AddressCalls;
import io.rhizome.node.policy.origins.FarEnrollments;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.store.state.StateDirectory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;

/** Lets a leaf find the members of other leaves, and answers the questions of leaves. */
public final class DirectoryFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  private final Membership membership;
  private final KnownMembers members;
  private final PolicyEnrolledMembers enrolled;
  private final MeshChannels channels;
  private final PolicyRouting routing;
  private final NodeRuntime runtime;
  private final ShutdownSequence shutdown;
  private final Executor blocking;
  private final DirectoryClient client;
  private final FallbackSeeds fallbackSeeds;

  private final FarEnrollments enrollments;
  private final CallerLookups callers;
  private final Introductions introductions;

  /**
   * Creates the feature.
   *
   * @param strangers calls an address, whichever key answers there
   * @param leads gives the addresses at which members that are out of contact may be
   */
  public DirectoryFeature(
      FarEnrollments enrollments,
      AddressCalls strangers,
      Supplier<List<Endpoint>> leads,
      StateDirectory state,
      Membership membership,
      KnownMembers members,
      PolicyEnrolledMembers enrolled,
      MeshChannels channels,
      PolicyRouting routing,
      NodeRuntime runtime,
      ShutdownSequence shutdown,
      Executor blocking) {
    this.membership = membership;
    this.members = members;
    this.enrolled = enrolled;
    this.channels = channels;
    this.routing = routing;
    this.runtime = runtime;
    this.shutdown = shutdown;
    this.blocking = blocking;
    this.enrollments = enrollments;
    FarMembers far = members.far();
    client =
        new DirectoryClient(
            membership,
            enrolled::current,
            channels,
            enrollments,
            () -> far.fetched().members().keySet(),
            blocking,
            runtime::nanos);
    fallbackSeeds = new FallbackSeeds(client, membership, state);
    callers =
        new CallerLookups(
            enrolled::current, enrollments::keptNodes, client::askForEnrollment, runtime::nanos);
    introductions =
        new Introductions(
            client,
            enrollments,
            fallbackSeeds,
            strangers,
            leads,
            state,
            membership,
            enrolled,
            channels,
            blocking);
    far.attach(client);
  }

  /** The addresses at which a leaf may meet others. Empty unless it has lost all other sites. */
  public List<Endpoint> leads() {
    return fallbackSeeds.leads();
  }

  /** Finds the enrollment of a node that connects, if this leaf lacks it. Never fails. */
  public CompletableFuture<Void> findCaller(NodeId caller) {
    return callers.find(caller);
  }

  /**
   * Adds all far nodes to an excerpt that lacks them, or those that are known if no directory
   * answers.
   */
  public CompletionStage<PolicyImage> addFarNodesTo(PolicyImage excerpt) {
    return excerpt.snapshot().lacksFarNodes()
        ? client.pages().fetchAll().handle((done, failure) -> enrollments.addTo(excerpt))
        : CompletableFuture.completedFuture(excerpt);
  }

  @Override
  public List<PeerService> peerServices() {
    DirectoryQueries answers =
        new DirectoryQueries(
            membership,
            members.sightings()::current,
            site -> channels.links().prices().isLeaf(site),
            member -> routing.place(member, member));
    return List.of(
        PeerService.of(new DirectoryService(answers, client, enrollments)).blockingOn(blocking),
        PeerService.forStrangers(new IntroductionService(enrollments, enrolled, client::isLeaf))
            .blockingOn(blocking));
  }

  /** Asks again before it drops a superseded enrollment, so that calls to that node go on. */
  private void renewEnrollments() {
    CompletableFuture<?>[] answers =
        enrollments.findSuperseded().stream()
            .map(client::askForEnrollment)
            .toArray(CompletableFuture<?>[]::new);
    if (answers.length == 0) {
      enrollments.dropOutdated();
    } else {
      var _ =
          CompletableFuture.allOf(answers)
              .whenCompleteAsync((done, failure) -> enrollments.dropOutdated(), blocking);
    }
  }

  @Override
  public void start() {
    shutdown.add(
        runtime.every(
            PERIOD,
            () -> {
              members.far().expire();
              fallbackSeeds.tick(runtime.nanos());
              renewEnrollments();
              client
                  .pages()
                  .expire(enrolled.current().policy().version() / EpochStatement.VERSIONS);
              introductions.tick(runtime.nanos());
            }));
  }
}
