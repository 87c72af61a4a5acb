// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.directory;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.feature.Feature;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.mesh.transport.PeerService;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.join.AddressCalls;
import io.rhizome.node.policy.origins.FarAdmissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Lets a leaf find the members of other leaves, and answers the questions of leaves. */
public final class DirectoryFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  private final DirectoryContext node;
  private final DirectoryClient client;
  private final MeetingPlaces meetingPlaces;

  private final FarAdmissions admissions;
  private final CallerLookups callers;
  private final Introductions introductions;

  /**
   * Creates the feature.
   *
   * @param strangers calls an address, whichever key answers there
   * @param leads gives the addresses at which members that are out of contact may be
   */
  public DirectoryFeature(
      DirectoryContext node,
      FarAdmissions admissions,
      AddressCalls strangers,
      Supplier<List<Endpoint>> leads) {
    this.admissions = admissions;
    FarMembers far = node.members().far();
    this.node = node;
    client =
        new DirectoryClient(
            node.membership(),
            node.enrolled()::current,
            node.channels(),
            admissions,
            () -> far.fetched().members().keySet(),
            node.blocking(),
            node.runtime()::nanos);
    meetingPlaces = new MeetingPlaces(client, node.membership(), node.state());
    callers =
        new CallerLookups(
            node.enrolled()::current,
            admissions::keptNodes,
            client::askForAdmission,
            node.runtime()::nanos);
    introductions = new Introductions(node, client, admissions, meetingPlaces, strangers, leads);
    far.attach(client);
  }

  /** The addresses at which a leaf may meet others. Empty unless it has lost all other sites. */
  public List<Endpoint> leads() {
    return meetingPlaces.leads();
  }

  /** Finds the admission of a node that connects, if this leaf lacks it. Never fails. */
  public CompletableFuture<Void> findCaller(NodeId caller) {
    return callers.find(caller);
  }

  /**
   * Adds all far nodes to an excerpt that lacks them, or those that are known if no directory
   * answers.
   */
  public CompletionStage<PolicyImage> addFarNodesTo(PolicyImage excerpt) {
    return excerpt.snapshot().lacksFarNodes()
        ? client.pages().fetchAll().handle((done, failure) -> admissions.addTo(excerpt))
        : CompletableFuture.completedFuture(excerpt);
  }

  @Override
  public List<PeerService> peerServices() {
    DirectoryAnswers answers =
        new DirectoryAnswers(
            node.membership(),
            node.members().sightings()::current,
            site -> node.channels().links().prices().isLeaf(site),
            member -> node.routing().place(member, member));
    return List.of(
        PeerService.of(new DirectoryService(answers, client, admissions))
            .blockingOn(node.blocking()),
        PeerService.forStrangers(new IntroductionService(admissions, node.enrolled()))
            .blockingOn(node.blocking()));
  }

  /** Asks again before it drops a superseded admission, so that calls to that node go on. */
  private void renewAdmissions() {
    CompletableFuture<?>[] answers =
        admissions.findSuperseded().stream()
            .map(client::askForAdmission)
            .toArray(CompletableFuture<?>[]::new);
    if (answers.length == 0) {
      admissions.dropOutdated();
    } else {
      var unused =
          CompletableFuture.allOf(answers)
              .whenCompleteAsync((done, failure) -> admissions.dropOutdated(), node.blocking());
    }
  }

  @Override
  public void start() {
    node.every(
        PERIOD,
        () -> {
          node.members().far().expire();
          meetingPlaces.tick(node.runtime().nanos());
          renewAdmissions();
          client
              .pages()
              .expire(node.enrolled().current().policy().version() / EpochStatement.VERSIONS);
          introductions.tick(node.runtime().nanos());
        });
  }
}
