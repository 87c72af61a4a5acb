// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.RolloutState;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.scheduler.rollout.RolloutProgress;
import io.rhizome.scheduler.rollout.RolloutProgress.Phase;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RolloutRevisionsTest {
  private static final ResourceKey KEY = new ResourceKey("Rollout", "m");

  private static String body(String fields) {
    return ResourceYaml.parse(
            "r", "{kind: Rollout, name: m, spec: {from: 1, waves: [{sites: [a]}], " + fields + "}}")
        .get(0)
        .body();
  }

  /** The node knew the first revision, in wave index 1, and has missed all others but the last. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          COMPLETED | to: 2; to: 2, duration: 1s                  | COMPLETED 1
          COMPLETED | to: 2, verdict: complete; to: 2             | COMPLETED 1
          COMPLETED | to: 2; to: 2, verdict: revert               | REVERTED 1
          COMPLETED | to: 2; to: 3                                | RUNNING 0
          COMPLETED | to: 2; to: 2, attempt: 2                    | RUNNING 0
          COMPLETED | to: 2; to: 2, verdict: revert; to: 2        | RUNNING 0
          COMPLETED | to: 2; deleted; to: 2                       | RUNNING 0
          REVERTED  | to: 2; to: 2, duration: 1s                  | RUNNING 0
          REVERTED  | to: 2; to: 2, approvedWave: 2               | REVERTED 1
          REVERTED  | to: 2; to: 2, verdict: complete             | COMPLETED 1
          RUNNING   | to: 2; to: 2, approvedWave: 2               | RUNNING 1
          RUNNING   | to: 2; to: 2, percent: 50                   | RUNNING 0
          RUNNING   | to: 2; to: 2, verdict: complete; to: 2      | COMPLETED 1
          """)
  void carriesProgressOverToALaterRevision(Phase phase, String revisions, String expected) {
    String[] specs = revisions.split("; ", -1);
    List<PolicyRecord> history = new ArrayList<>();
    for (int i = 0; i < specs.length; i++) {
      Change change =
          new Change(KEY, specs[i].equals("deleted") ? null : body(specs[i]), Change.ANY);
      history.add(new PolicyRecord(i + 1, new ProposalId(0, i), "op", 0, List.of(change)));
    }
    RolloutState known =
        RolloutState.newBuilder()
            .setRevision(1)
            .setPhase(phase.name())
            .setPassed(1)
            .setWave(1)
            .setSpec(body(specs[0]))
            .build();

    RolloutProgress initial =
        RolloutRevisions.initial(
            new Resource(KEY, specs.length, body(specs[specs.length - 1]), "op", 0),
            known,
            history);

    assertThat(initial.phase() + " " + initial.wave()).isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({"complete, COMPLETED", "revert, REVERTED"})
  void aFirstRevisionBeginsWithTheVerdictOfAnOperator(String verdict, Phase phase) {
    Resource resource = new Resource(KEY, 1, body("to: 2, verdict: " + verdict), "op", 0);
    assertThat(
            RolloutRevisions.initial(resource, RolloutState.getDefaultInstance(), List.of())
                .phase())
        .isEqualTo(phase);
  }
}
