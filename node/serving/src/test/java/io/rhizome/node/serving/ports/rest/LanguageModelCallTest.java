// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.RequestHeaders;
import org.junit.jupiter.api.Test;

class LanguageModelCallTest {
  @Test
  void passesOnNoHeaderByWhichNodesInstructEachOther() {
    RequestHeaders sent =
        RequestHeaders.builder(HttpMethod.POST, "/v1/chat/completions")
            .add("Rhizome-Insist", "fully")
            .add("rhizome-kept-weights", "9@ollama:1111111111111111")
            .add("rhizome-continue", "off")
            .build();

    assertThat(LanguageModelCall.passed(sent)).containsOnlyKeys("rhizome-continue");
  }
}
