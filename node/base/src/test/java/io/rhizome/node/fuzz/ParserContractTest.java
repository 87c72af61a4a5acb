// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.EOFException;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ParserContractTest {
  private static final ParserContract CONTRACT =
      new ParserContract(64 << 10, 2, Set.of(IOException.class));
  private static final byte[] INPUT = new byte[1 << 20];

  @Test
  void allowsMemoryInProportionToTheInput() {
    assertThat(CONTRACT.parse(INPUT, () -> new byte[2 << 20].length)).contains(2 << 20);
    assertThatThrownBy(() -> CONTRACT.parse(INPUT, () -> new byte[3 << 20]))
        .hasMessageContaining("bytes allocated");
  }

  @Test
  void allowsOnlyDeclaredExceptionsWithAShortMessage() {
    assertThat(throwing(new IOException("no"))).isEmpty();
    assertThatThrownBy(() -> throwing(new EOFException("no"))).hasMessageContaining("undeclared");
    assertThatThrownBy(() -> throwing(new IOException("no".repeat(9_000))))
        .hasMessageContaining("short message");
  }

  private static Optional<Object> throwing(Exception e) {
    return CONTRACT.parse(
        INPUT,
        () -> {
          throw e;
        });
  }
}
