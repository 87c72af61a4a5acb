// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.scheduler.rollout.CanaryAnalysis;
import io.rhizome.scheduler.rollout.RolloutPlan;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RolloutDocumentTest {
  private static RolloutDocument parse(String spec) throws Exception {
    String body =
        ResourceYaml.parse("rollout.yaml", "kind: Rollout\nname: digits\nspec: {" + spec + "}")
            .get(0)
            .body();
    return RolloutDocument.parse(
        new Resource(new ResourceKey("Rollout", "digits"), 1, body, "op", 0), PolicySnapshot.EMPTY);
  }

  @Test
  void hasTheDocumentedDefaults() throws Exception {
    assertThat(parse("from: 1, to: 2").plan())
        .isEqualTo(
            new RolloutPlan(
                1,
                2,
                List.of(),
                20,
                TimeUnit.MINUTES.toNanos(30),
                new CanaryAnalysis(TimeUnit.MINUTES.toNanos(5), 100, 0.01, 1.5)));
  }

  @Test
  void comparesAnswersOnlyIfAsked() throws Exception {
    assertThat(parse("from: 1, to: 2").comparison()).isNull();
    assertThat(parse("from: 1, to: 2, compare: {}").comparison())
        .isEqualTo(new ResponseComparison(ResponseComparison.By.AUTO, 20, 0.98));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "to: 1|spec.to",
        "to: 2, percent: 100|spec.percent",
        "to: 2, waves: [{sites: [a]}, {sites: [a]}]|site 'a' is listed twice"
      })
  void namesTheFaultOfADocument(String fields, String message) {
    assertThatThrownBy(() -> parse("from: 1, " + fields)).hasMessageContaining(message);
  }
}
