// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.pairing;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.v1.CodeInfo;
import io.rhizome.v1.CodeInfo.State;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

final class PairingPromptTest {
  private static final CodeInfo CODE =
      CodeInfo.newBuilder().setCode("CODE").setAddress("10.0.0.1:7700").setSecondsLeft(599).build();

  private static List<String> show(List<State> ends) {
    Queue<State> left = new ArrayDeque<>(ends);
    StringWriter out = new StringWriter();
    PairingPrompt.show(
        () -> CODE,
        code -> code.toBuilder().setState(left.remove()).setMachine("laptop").setKeyId("k").build(),
        new PrintWriter(out, true));
    return out.toString().lines().toList();
  }

  private static long countCodes(List<String> lines) {
    return lines.stream().filter(line -> line.endsWith("rhizome join CODE")).count();
  }

  @Test
  void aUsedCodeIsFollowedByTheNextUntilOneExpires() {
    List<String> lines = show(List.of(State.JOINED, State.CONNECTED, State.EXPIRED));

    assertThat(countCodes(lines)).isEqualTo(3);
    assertThat(lines.get(0)).endsWith("within 10 minutes:");
    assertThat(lines)
        .anyMatch(line -> line.endsWith("rhizome key rm k"))
        .endsWith("the code above has expired");
  }

  @Test
  void aWrongGuessGetsNoNewCode() {
    assertThat(countCodes(show(List.of(State.SPOILED, State.EXPIRED)))).isEqualTo(1);
  }

  @Test
  void theChainOfCodesIsBounded() {
    assertThat(countCodes(show(Collections.nCopies(100, State.JOINED))))
        .isEqualTo(PairingPrompt.MAX_CODES);
  }
}
