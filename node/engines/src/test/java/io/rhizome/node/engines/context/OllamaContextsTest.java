// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.context;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class OllamaContextsTest {
  @Test
  void anEnlargedContextDoesNotHideThatOllamasOwnIsTiny() {
    OllamaContexts contexts = new OllamaContexts();
    contexts.onLoaded(0, 0, 64);
    contexts.onLoaded(0, 512, 512);

    assertThat(contexts.surelyFits(200, 512)).isFalse();
    assertThat(contexts.surelyFits(60, 512)).isTrue();
  }
}
