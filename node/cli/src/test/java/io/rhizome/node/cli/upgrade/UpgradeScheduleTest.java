// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ArrayNode;
import io.rhizome.node.cli.options.WaveText;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.policy.fleet.FleetNode;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class UpgradeScheduleTest {
  private static String waves(Set<String> away, String... texts) {
    ArrayNode waves = Json.MAPPER.createArrayNode();
    Stream.of(texts).map(WaveText::parse).forEach(waves::add);
    return UpgradeSchedule.amongPresentSites(
            waves,
            Stream.of("hq", "s1", "s2")
                .map(site ->
                    new FleetNode(site, !away.contains(site), Map.of("site", site), List.of()))
                .toList())
        .toString()
        .replace("\"", "");
  }

  @Test
  void aShareTakesOnlyPresentSites() {
    assertThat(waves(Set.of("s1"), "5%,s*", "25%,s*", "hq"))
        .isEqualTo("[{sites:[s2]},{sites:[hq]}]");
    assertThat(waves(Set.of("s2"), "5%,s*")).isEqualTo("[{sites:[s1]}]");
  }

  @Test
  void aShareStaysIfNoneOrAllOfItsSitesAreAway() {
    assertThat(waves(Set.of(), "5%,s*"))
        .isEqualTo(waves(Set.of("s1", "s2"), "5%,s*"))
        .isEqualTo("[{share:5,sites:[s*]}]");
  }

  @Test
  void aWindowMaySpanMidnight() {
    assertThat(UpgradeSchedule.window("22:30-04:00").path("duration").asText()).isEqualTo("330m");
    assertThatThrownBy(() -> UpgradeSchedule.window("25:00-04:00")).hasMessageContaining("25:00");
  }
}
