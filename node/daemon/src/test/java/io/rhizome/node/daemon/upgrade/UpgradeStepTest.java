// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.PolicyException;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.policy.resources.UpgradeStep;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class UpgradeStepTest {
  private static Resource resource(String kind, String spec) {
    ResourceDocument document =
        ResourceYaml.parse("test", "{kind: %s, name: mesh, spec: %s}".formatted(kind, spec)).get(0);
    return new Resource(document.key(), 1, document.body(), "", 0);
  }

  private static Resource upgrade(String fields) {
    return resource(
        "Upgrade",
        "{release: 0.6.0, releases: [{platform: any, manifest: %s}], %s}"
            .formatted("ab".repeat(32), fields));
  }

  private static UpgradeDocument parse(Resource upgrade, Resource... steps) throws PolicyException {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    for (Resource step : steps) {
      resources.put(step.key(), step);
    }
    return UpgradeDocument.parse(upgrade, new PolicySnapshot(1, resources));
  }

  @Test
  void aStopOutlastsAnEditOfItsUpgradeButNotTheNextUpgrade() throws PolicyException {
    Resource upgrade = upgrade("attempt: 3");
    Resource stop =
        resource(
            "UpgradeStep", UpgradeStep.inForce(upgrade, null).put("verdict", "stop").toString());

    assertThat(parse(upgrade, stop).isStopped()).isTrue();
    assertThat(parse(upgrade, stop).attempt()).isEqualTo(parse(upgrade).attempt());
    assertThat(parse(upgrade("attempt: 3, trial: 9m"), stop).isStopped()).isTrue();
    assertThat(parse(upgrade("attempt: 4"), stop).isStopped()).isFalse();
  }

  @Test
  void aStepResumesAnUpgradeThatWasWrittenAsStopped() throws PolicyException {
    Resource upgrade = upgrade("verdict: stop");
    Resource resume =
        resource(
            "UpgradeStep",
            UpgradeStep.inForce(upgrade, null).put("attempt", 2).without("verdict").toString());

    assertThat(parse(upgrade).isStopped()).isTrue();
    assertThat(parse(upgrade, resume).isStopped()).isFalse();
    assertThat(parse(upgrade, resume).attempt()).isNotEqualTo(parse(upgrade).attempt());
  }

  @Test
  void aWindowRepeatsEachDay() throws PolicyException {
    UpgradeDocument document = parse(upgrade("window: {start: '23:00', duration: 2h}"));

    assertThat(Stream.of(22, 23, 24, 25, 47).map(hour -> document.isWindowOpen(hour * 3_600_000L)))
        .containsExactly(false, true, true, false, true);
  }

  @Test
  void aStopAfterAResumeIsNoUndo() throws PolicyException {
    Resource undone =
        resource("Upgrade", upgrade("verdict: stop").body().replace("0.6.0", "0.6.0-undo"));
    Resource stop =
        resource("UpgradeStep", UpgradeStep.inForce(undone, null).put("attempt", 2).toString());

    assertThat(parse(undone).isUndo()).isTrue();
    assertThat(parse(undone).version()).isEqualTo("0.6.0");
    assertThat(parse(undone, stop).isUndo()).isFalse();
    assertThat(parse(upgrade("verdict: stop")).isUndo()).isFalse();
  }
}
