// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;

class EngineEntryTest {
  @Test
  void readsTheOptionsAfterTheUrl() {
    assertThat(EngineEntry.parse("http://a:1"))
        .isEqualTo(new EngineEntry("http://a:1", "", List.of(), List.of()));
    assertThat(EngineEntry.parse("http://a:1  only=q:8b site=attic only=b path=/v1/x/*"))
        .isEqualTo(
            new EngineEntry("http://a:1", "attic", List.of("q:8b", "b"), List.of("/v1/x/*")));
  }

  @Test
  void namesTheWordThatItCannotRead() {
    for (String word : List.of("sit=a", "only=", "attic", "site=b")) {
      assertThatThrownBy(() -> EngineEntry.parse("http://a:1 site=a " + word))
          .hasMessageEndingWith("not '" + word + "'");
    }
    for (String path : List.of("/api/pull", "/v1/a.b", "/v1/a*", "/v1/jobs", "/v1/")) {
      assertThatThrownBy(() -> EngineEntry.parse("http://a:1 path=" + path))
          .hasMessageStartingWith("'" + path + "' cannot be allowed");
    }
  }
}
