// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import io.rhizome.node.base.log.CrashFile;
import io.rhizome.node.base.log.LogLine;
import io.rhizome.node.base.log.NodeLog;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

class NodeLogAppenderTest {
  @Test
  void showsValuesToOperatorsButOnlyTheWordsOfTheCodeToAReport() {
    NodeLog kept = new NodeLog(InstantSource.system(), "1", CrashFile.ofProcess(0));
    NodeLogAppender appender = new NodeLogAppender(kept);
    appender.start();
    Logger log = new LoggerContext().getLogger("a.Engine");
    log.addAppender(appender);
    String prompt = String.join(" ", "my", "secret»\n\u001b[2J");

    log.info("a literal");
    log.info("{} answered {} for {}", List.of(prompt), 400, prompt);
    log.warn("refused " + prompt + " {}", 1);
    log.error("failed", new IllegalStateException(prompt, new IOException(prompt)));

    List<String> lines = kept.after(1).lines();
    assertThat(LogLine.withValues(lines.get(1))).endsWith("400 for my secret>\\n\\u001b[2J");
    assertThat(
            String.join(
                "\n", lines.stream().map(line -> LogLine.withoutValues(line).orElse("")).toList()))
        .containsSubsequence(
            "INFO Engine: a literal",
            "INFO Engine: {} answered 400 for {}",
            "WARN Engine: {}",
            "ERROR Engine: failed",
            "java.lang.IllegalStateException: {}",
            "at io.rhizome.node.observability.telemetry.NodeLogAppenderTest",
            "caused by java.io.IOException: {}")
        .doesNotContain("secret");
  }
}
