// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.policy.resources.CanonicalJson;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class WaveEndsTest {
  @Test
  void aLeafThatKnowsOnlyItsOwnSiteFindsItsWave() {
    JsonNode spec =
        CanonicalJson.read(
            """
            [{"sites":["hq"]},{"share":5,"sites":["ship-1*"]},{"share":30},{"sites":["no-*"]},{"sites":["ship-2*","ship-7"]}]\
            """);
    Set<String> sites =
        IntStream.range(0, 200).mapToObj(ship -> "ship-" + ship).collect(Collectors.toSet());
    WaveSites all = WaveSites.of("m", spec, () -> sites);

    for (String site : sites) {
      WaveSites own = WaveSites.of("m", spec, () -> Set.of(site), all.ends());

      assertThat(own.waves().stream().map(wave -> wave.contains(site)).toList())
          .as(site)
          .isEqualTo(all.waves().stream().map(wave -> wave.contains(site)).toList());
    }
  }
}
