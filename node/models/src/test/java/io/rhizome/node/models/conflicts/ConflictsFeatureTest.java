// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.conflicts;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.models.versions.VersionManifests;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class ConflictsFeatureTest {
  private static final Residency LESSER =
      new Residency("m", 1, "11".repeat(32), Residency.State.READY);
  private static final Residency GREATER =
      new Residency("m", 1, "ff".repeat(32), Residency.State.READY);

  @Test
  void namesTheHolderOfTheOverruledModel() {
    assertThat(problems(LESSER, GREATER, Member.Status.ALIVE))
        .singleElement()
        .satisfies(problem -> {
          assertThat(problem.kind()).isEqualTo("version-conflict");
          assertThat(problem.summary()).containsPattern("serves f+, and not 1+");
          assertThat(problem.remedy()).contains("model rm m --version 1 --on here");
        });
    assertThat(problems(LESSER, GREATER.in(Residency.State.STORED), Member.Status.ALIVE))
        .singleElement()
        .satisfies(problem -> assertThat(problem.remedy()).contains("--on there"));
  }

  @Test
  void equalCopiesAndDeadHoldersMakeNoConflict() {
    assertThat(problems(LESSER, LESSER, Member.Status.ALIVE)).isEmpty();
    assertThat(problems(GREATER, LESSER, Member.Status.DEAD)).isEmpty();
  }

  private static List<Problem> problems(Residency own, Residency other, Member.Status status) {
    Member self = member("here", own, Member.Status.ALIVE);
    Member peer = member("there", other, status);
    MembershipView view =
        new MembershipView(self.id(), 1, new TreeMap<>(Map.of(self.id(), self, peer.id(), peer)));
    return ConflictsFeature.findProblems(view, List.of(own), new VersionManifests(view.models()));
  }

  private static Member member(String name, Residency held, Member.Status status) {
    Endpoint address = new Endpoint(name, 7700);
    NodeState state =
        new NodeState(address, address, new TreeMap<>(Map.of("name", name)), List.of(held));
    return new Member(NodeId.ofPublicKey(new byte[name.length()]), status, 1, state, -1);
  }
}
