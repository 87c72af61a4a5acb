// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.GetOverviewResponse;
import io.rhizome.v1.NodeOverview;
import java.util.List;
import org.junit.jupiter.api.Test;

class TopViewTest {
  private final GetOverviewResponse.Builder overview = GetOverviewResponse.newBuilder();

  @Test
  void fitsAHundredNodesOnASmallScreenWithTheSlowestFirst() {
    for (int i = 1; i <= 100; i++) {
      addNode("node-" + i).getReportBuilder().getStatusBuilder().setServiceMicros(i);
    }

    List<String> lines = lines();

    assertThat(lines).hasSize(23).contains("... and 84 more", "digits:1  100     0       200.0");
    assertThat(lines.get(3)).startsWith("node-100 ");
  }

  @Test
  void showsTheErrorInsteadOfTheTrafficOfASilentNode() {
    addNode("a").setReportAgeMillis(6_000).setReportError("no answer");

    assertThat(lines()).contains("a     no answer").noneMatch(line -> line.contains("2.0"));
  }

  @Test
  void escapesControlCharactersFromOtherNodes() {
    addNode("a").getReportBuilder().getStatusBuilder().addWarnings("one\n\033[2Jtwo");

    assertThat(lines()).contains("a     one\\n\\u001b[2Jtwo");
  }

  private NodeOverview.Builder addNode(String name) {
    NodeOverview.Builder node = overview.addNodesBuilder().setName(name);
    node.getInfoBuilder()
        .setNodeId(name)
        .setStatus("ALIVE")
        .addModelsBuilder()
        .setName("digits")
        .setVersion(1)
        .setState("READY");
    node.getReportBuilder()
        .setWindowMillis(1_000)
        .setServedPerSecond(2)
        .addModelsBuilder()
        .setName("digits")
        .setVersion(1)
        .setRequestsPerSecond(2);
    return node;
  }

  private List<String> lines() {
    return new TopView(overview.build()).lines(TopView.Order.LATENCY, 23);
  }
}
