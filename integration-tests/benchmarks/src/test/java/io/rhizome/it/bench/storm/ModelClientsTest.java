// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

final class ModelClientsTest {
  private static final String ERROR = "data: {\"error\":{\"message\":\"gone\"}}\n\n";

  private static String token(String text) {
    return "data: {\"choices\":[{\"delta\":{\"content\":\"" + text + "\"}}]}\n\n";
  }

  private static Event.Outcome judgeTwoTokens(String stream) throws IOException {
    return ModelClients.judge(new NodeCalls.Reply(200, true, stream, ""), 2);
  }

  @Test
  void aWholeStreamIsAnAnswer() throws IOException {
    assertThat(judgeTwoTokens(token("0 ") + token("1 ") + "data: [DONE]\n\n"))
        .isEqualTo(Event.Outcome.ANSWERED);
  }

  @Test
  void aShortStreamIsWrongUnlessItEndsWithAnError() throws IOException {
    assertThat(judgeTwoTokens(token("0 "))).isEqualTo(Event.Outcome.WRONG);
    assertThat(judgeTwoTokens(token("0 ") + ERROR)).isEqualTo(Event.Outcome.BROKE_OFF);
  }

  @Test
  void anErrorBeforeAnyTextIsAFailedRequest() throws IOException {
    assertThat(judgeTwoTokens(": waiting\n\n" + ERROR)).isEqualTo(Event.Outcome.FAILED);
  }

  @Test
  void anErrorDoesNotExcuseWrongText() throws IOException {
    assertThat(judgeTwoTokens(token("0 ") + token("0 ") + ERROR)).isEqualTo(Event.Outcome.WRONG);
  }
}
