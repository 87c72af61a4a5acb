// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.directory;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.core.members.FarMembers;
import io.rhizome.node.core.mesh.PeerService;
import io.rhizome.node.features.Feature;
import java.time.Duration;
import java.util.List;

/** Lets a leaf find the members of other leaves, and answers the questions of leaves. */
public final class DirectoryFeature implements Feature {
  private static final Duration PERIOD = Duration.ofSeconds(5);

  private final DirectoryContext node;
  private final DirectoryClient client;
  private final MeetingPlaces meetingPlaces;

  public DirectoryFeature(DirectoryContext node) {
    this.node = node;
    client = new DirectoryClient(node.membership(), node.enrolled()::current, node.channels());
    meetingPlaces = new MeetingPlaces(client, node.membership(), node.state());
    FarMembers far = node.members().far();
    far.attach(client);
    node.serving().missing().setFarMembers(far);
    node.models().setFarMembers(far);
  }

  /** The addresses at which a leaf may meet others. Empty unless it has lost all other sites. */
  public List<Endpoint> leads() {
    return meetingPlaces.leads();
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
        PeerService.of(new DirectoryService(answers, client)).blockingOn(node.blocking()));
  }

  @Override
  public void start() {
    node.every(
        PERIOD,
        () -> {
          node.members().far().expire();
          meetingPlaces.tick(node.runtime().nanos());
        });
  }
}
