// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.observability.reports.ReportOwners;
import io.rhizome.node.observability.reports.ReportingNode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProblemReportsTest {
  @ParameterizedTest
  @CsvSource({
    "ship, false, false, 30",
    "ship, true, false, 120",
    "ship, true, true, 600",
    "office, true, true, 30"
  })
  void onlyAPriceKeepsAnEndedProblemListedForTenMinutes(
      String site, boolean metered, boolean priced, int seconds) {
    ReportingNode keeper =
        new ReportingNode(NodeId.of(new byte[32]), "keeper", "office", "", true, false);
    ReportOwners owners = new ReportOwners(List.of(keeper), (from, to) -> metered);

    assertThat(ProblemReports.reuseAt(site, owners, (from, to) -> priced)).hasSeconds(seconds);
  }
}
