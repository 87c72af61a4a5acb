// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class LogWatchTest {
  @Test
  void findsEachNewErrorAndStackTraceOnce() {
    List<String> log =
        List.of(
            "10:00:00.000 ERROR Node: seen before",
            "10:00:01.000 WARN  Node: no ERROR here",
            "java.io.IOException: outer",
            "\tat A.a(A.java:1)",
            "\tat B.b(B.java:1)",
            "Caused by: java.io.IOException: inner",
            "\tat C.c(C.java:1)",
            "10:00:02.000 ERROR Node: new");

    assertThat(LogWatch.findErrors(log, 1))
        .containsExactly("java.io.IOException: outer", "10:00:02.000 ERROR Node: new");
  }
}
