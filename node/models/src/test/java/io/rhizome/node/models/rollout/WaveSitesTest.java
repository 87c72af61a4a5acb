// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.rollout;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.fleet.WaveSites;
import io.rhizome.node.policy.resources.CanonicalJson;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class WaveSitesTest {
  private static WaveSites waves(int ships, String waves) {
    Set<String> sites =
        IntStream.range(0, ships).mapToObj(i -> "ship-" + i).collect(Collectors.toSet());
    sites.add("hq");
    return WaveSites.of("m", CanonicalJson.read(waves.replace('\'', '"')), () -> sites);
  }

  @Test
  void aShareIncludesTheEarlierWaves() {
    WaveSites found =
        waves(
            200,
            "[{'share':5,'sites':['ship-*']},{'share':25,'sites':['ship-*']},{'sites':['ship-*']}]");

    assertThat(found.waves()).extracting(Set::size).containsExactly(10, 40, 150);
    assertThat(found.waves().stream().flatMap(Set::stream))
        .doesNotHaveDuplicates()
        .doesNotContain("hq");
    assertThat(found.selected()).containsExactly(0, 1, 2);
  }

  @Test
  void aSmallShareOfASmallFleetStillHasASite() {
    assertThat(waves(3, "[{'share':1},{'share':2}]").waves())
        .extracting(Set::size)
        .containsExactly(1, 1);
  }

  @Test
  void aNamedSiteStaysInItsWave() {
    WaveSites found = waves(3, "[{'share':100},{'sites':['hq','gone']}]");

    assertThat(found.waves().get(0)).containsExactlyInAnyOrder("ship-0", "ship-1", "ship-2");
    assertThat(found.waves().get(1)).containsExactly("hq", "gone");
    assertThat(found.selected()).containsExactly(0);
  }
}
