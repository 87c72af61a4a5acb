// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.alerts.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.ProblemKind;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.v1.AlertInfo;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ExpectedOutagesTest {
  private static boolean isQuiet(ProblemKind kind, String site, int minute, String... sites) {
    SortedMap<ResourceKey, Resource> resources = new TreeMap<>();
    BiConsumer<ResourceKey, String> put =
        (key, body) -> resources.put(key, new Resource(key, 1, body.replace('\'', '"'), "", 0));
    put.accept(
        new ResourceKey("Site", "ships"),
        "{'sites':'ship-*','uplink':{'expectedOutages':[{'duration':'20m','start':'00:10'}]}}");
    for (String each : sites) {
      put.accept(new ResourceKey("Node", each), "{'labels':{'site':'" + each + "'}}");
    }
    AlertInfo alert =
        AlertInfo.newBuilder().setProblem(kind.of(site, site, "", "").toMessage()).build();
    return AlertPolicy.of(new PolicySnapshot(1, resources))
        .silenceOf(alert, minute * 60_000L)
        .isPresent();
  }

  @Test
  void anAbsentSiteIsQuietUntilShortlyAfterItsOutage() {
    assertThat(
            Stream.of(9, 10, 34, 35)
                .map(minute -> isQuiet(ProblemKind.SITE_ABSENT, "ship-1", minute, "hq", "ship-1")))
        .containsExactly(false, true, true, false);
  }

  @Test
  void otherSitesAndOtherFaultsAreTold() {
    assertThat(isQuiet(ProblemKind.DISK_FULL, "ship-1", 15, "hq", "ship-1")).isFalse();
    assertThat(isQuiet(ProblemKind.SITE_ABSENT, "shop", 15, "hq", "shop", "ship-1")).isFalse();
  }

  @Test
  void anOfficeWhoseShipsAreAllOutIsNotCutOff() {
    assertThat(isQuiet(ProblemKind.SITE_CUT_OFF, "hq", 15, "hq", "ship-1", "ship-2")).isTrue();
  }
}
