// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.overview;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import io.rhizome.node.protocol.reports.Latencies;
import io.rhizome.v1.LatencyBuckets;
import io.rhizome.v1.LinkReport;
import io.rhizome.v1.ModelReport;
import io.rhizome.v1.Report;
import io.rhizome.v1.ReportAnswer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Covers the series that a short run of real nodes lacks: those of whole minutes, GPUs and tokens.
 */
class BoardsTest {
  private static final Pattern OF_REPORTS = Pattern.compile("rhizome_(site|region|mesh)_\\w+");

  @ParameterizedTest
  @ValueSource(strings = {"grafana/mesh.json", "grafana/region.json", "prometheus/rules.yml"})
  void asksOnlyForSeriesThatTheMeshHas(String file) throws IOException {
    Latencies latencies = new Latencies();
    latencies.add(1_000_000);
    LatencyBuckets buckets = latencies.toBuckets();
    Report.Builder report =
        Report.newBuilder()
            .setSite("a")
            .setRegion("eu")
            .setGpuMemoryTotalBytes(1)
            .addModels(
                ModelReport.newBuilder()
                    .setModel("m")
                    .setSucceeded(1)
                    .setLatency(buckets)
                    .setOutputTokens(1)
                    .setFirstToken(buckets))
            .addLinks(LinkReport.newBuilder().setTo("b").setRoundTrip(buckets));
    ReportingNode node =
        new ReportingNode(NodeId.ofPublicKey(new byte[1]), "n", "a", "eu", true, false);
    String scrape =
        MeshMetrics.render(
            ReportAnswer.newBuilder().addReports(report).setTotal(report).build(),
            new ReportOwners(List.of(node), (a, b) -> false));

    assertThat(names(Files.readString(Path.of("../../deploy", file))))
        .isNotEmpty()
        .isSubsetOf(names(scrape));
  }

  private static List<String> names(String text) {
    return OF_REPORTS.matcher(text).results().map(MatchResult::group).distinct().toList();
  }
}
