// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.JobInfo;
import io.rhizome.v1.NodeInfo;
import io.rhizome.v1.StoredJobs;
import java.util.List;
import org.junit.jupiter.api.Test;

final class JobLossesTest {
  private static final NodeInfo LEAVER = node("a").build();
  private static final StoredJobs STORED =
      StoredJobs.newBuilder()
          .addJobs(
              JobInfo.newBuilder()
                  .setId("night")
                  .setTenant("lab")
                  .setState("RUNNING")
                  .setDone(16)
                  .setItems(40))
          .setMoreJobs(3)
          .addOtherHolders("b")
          .build();

  private static NodeInfo.Builder node(String name) {
    return NodeInfo.newBuilder()
        .setNodeId(name)
        .setStatus("ALIVE")
        .putLabels("name", name)
        .putLabels("site", "plant");
  }

  private static String lossesBeside(NodeInfo.Builder other) {
    return String.join("\n", JobLosses.describe(STORED, LEAVER, List.of(LEAVER, other.build())));
  }

  @Test
  void nothingIsLostIfAHolderStaysOrThereIsNoJob() {
    assertThat(lossesBeside(node("b"))).isEmpty();
    assertThat(JobLosses.describe(StoredJobs.getDefaultInstance(), LEAVER, List.of(LEAVER)))
        .isEmpty();
  }

  @Test
  void namesTheJobsAndTheRemedyIfTheOtherNodeHasNoCopyIsAwayHasMovedOrLeavesToo() {
    for (NodeInfo.Builder other :
        List.of(
            node("c"),
            node("b").setStatus("DEAD"),
            node("b").putLabels("site", "office"),
            node("b").putLabels("drained", "retiring"))) {
      assertThat(lossesBeside(other))
          .contains(
              "job night of tenant lab: running, with 16 of 40 results",
              "and 3 more",
              "rhizome job results",
              "--force");
    }
  }
}
