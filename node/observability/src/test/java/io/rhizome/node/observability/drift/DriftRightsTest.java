// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.drift;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrollmentFixtures;
import io.rhizome.node.observability.reports.ReportingNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DriftRightsTest {
  @TempDir Path dir;
  private final List<Roster.Entry> entries = new ArrayList<>();

  private NodeId enroll(String site, List<String> tenants, List<String> models) throws IOException {
    String name = "n" + entries.size();
    Identity key = Identity.loadOrCreate(dir.resolve(name));
    entries.add(
        Roster.Entry.of(name, key, new TreeMap<>(Map.of("site", site)))
            .withRights(new NodeRights(NodeRights.Vote.NO, tenants, models)));
    return key.nodeId();
  }

  @Test
  void aLimitedPeerReadsWithinItsRightsAndReplacesOnlyAtItsSite() throws IOException {
    NodeId self = enroll("rome", List.of("a", "b"), List.of());
    NodeId office = enroll("hq", List.of(), List.of());
    NodeId ship = enroll("ship", List.of(), List.of("m"));
    NodeId neighbour = enroll("rome", List.of("a", "b"), List.of("m"));
    NodeId oneTenant = enroll("rome", List.of("a"), List.of());
    List<NodeId> peers = List.of(office, ship, neighbour, oneTenant);
    DriftRights rights =
        new DriftRights(self, EnrollmentFixtures.of(new Roster(entries, List.of())));

    assertThat(peers)
        .filteredOn(peer -> rights.mayRead(peer, "m"))
        .containsExactly(office, ship, neighbour);
    assertThat(peers).filteredOn(peer -> rights.mayRead(peer, "x")).containsExactly(office);
    assertThat(peers)
        .filteredOn(peer -> rights.mayReplace(peer, "m"))
        .containsExactly(office, neighbour);
    assertThat(peers).filteredOn(peer -> rights.mayReplace(peer, "x")).containsExactly(office);
  }

  @Test
  void samplesThatTheFirstOwnerMayNotSeeAreAProblemWhileThereAreAny() {
    List<ReportingNode> owners =
        List.of(new ReportingNode(NodeId.ofPublicKey(new byte[1]), "box", "rome", "", true, false));
    UnwatchedSamples samples = new UnwatchedSamples();
    assertThat(samples.problem(0, () -> owners, owner -> false)).isEmpty();

    samples.onSamples(0);

    assertThat(samples.problem(1, () -> owners, owner -> false).orElseThrow().text())
        .contains("node box");
    assertThat(samples.problem(1, () -> owners, owner -> true)).isEmpty();
    assertThat(samples.problem(TimeUnit.HOURS.toNanos(1), () -> owners, owner -> false)).isEmpty();
  }
}
