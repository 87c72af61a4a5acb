// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Locale;
import org.junit.jupiter.api.Test;

final class PairingCodeTest {
  private static final String ALPHABET = "0123456789abcdefghjkmnpqrstvwxyz";

  @Test
  void readsACodeHoweverItIsTyped() {
    for (int i = 0; i < 50; i++) {
      String text = PairingCode.generate().text();
      String typed = text.replace('0', 'o').replace('1', 'l').replace('-', ' ');

      assertThat(text).matches("[0-9a-z]{4}-[0-9a-z]{4}-[0-9a-z]{4}");
      assertThat(PairingCode.parse(typed.toUpperCase(Locale.ROOT)).text()).isEqualTo(text);
    }
  }

  @Test
  void catchesEveryWrongCharacterAndEverySwap() {
    String code = PairingCode.generate().text().replace("-", "");
    for (int at = 0; at < code.length(); at++) {
      for (int wrong = 0; wrong < ALPHABET.length(); wrong++) {
        StringBuilder typed = new StringBuilder(code);
        typed.setCharAt(at, ALPHABET.charAt(wrong));
        assertValidOnlyIfSame(typed.toString(), code);
      }
      for (int other = 0; other < at; other++) {
        StringBuilder typed = new StringBuilder(code);
        typed.setCharAt(at, code.charAt(other));
        typed.setCharAt(other, code.charAt(at));
        assertValidOnlyIfSame(typed.toString(), code);
      }
    }
  }

  private static void assertValidOnlyIfSame(String typed, String code) {
    assertThat(PairingCode.isValid(typed)).as(typed + " for " + code).isEqualTo(typed.equals(code));
  }

  @Test
  void anErrorNamesTheFaultButNotTheCode() {
    assertThatThrownBy(() -> PairingCode.parse("7k3m-q9xd")).hasMessageContaining("8 characters");
    assertThatThrownBy(() -> PairingCode.parse("0000-0000-0001"))
        .hasMessageContaining("typo")
        .hasMessageNotContaining("0001");
  }

  @Test
  void addressesDoNotResembleCodes() {
    assertThat("localhost desktop.home 10.0.0.100 gateway-one:8001 node-1".split(" ", -1))
        .noneMatch(PairingCode::resembles);
  }
}
