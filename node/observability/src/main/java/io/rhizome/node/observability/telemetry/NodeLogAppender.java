// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.rhizome.node.base.log.LogLine;
import io.rhizome.node.base.log.NodeLog;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.MessageFormatter;

/**
 * Adds Logback's events to a {@link NodeLog}. Marks everything as a value, except the literals of
 * the code, whole numbers, constants of enums, and the names of classes and methods.
 */
final class NodeLogAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
  private static final int MAX_CAUSES = 5;
  private static final int MAX_FRAMES = 20;

  private final NodeLog log;

  NodeLogAppender(NodeLog log) {
    this.log = log;
  }

  @Override
  protected void append(ILoggingEvent event) {
    String logger = event.getLoggerName();
    String source = logger.substring(logger.lastIndexOf('.') + 1);
    List<String> lines = new ArrayList<>();
    lines.add(LogLine.of(event.getInstant(), event.getLevel().toString(), source, text(event)));
    IThrowableProxy error = event.getThrowableProxy();
    for (int i = 0; error != null && i < MAX_CAUSES; i++, error = error.getCause()) {
      String message = error.getMessage() == null ? "" : ": " + LogLine.mark(error.getMessage());
      lines.add(LogLine.further((i == 0 ? "" : "caused by ") + error.getClassName() + message));
      Stream.of(error.getStackTraceElementProxyArray())
          .limit(MAX_FRAMES)
          .forEach(frame -> lines.add(LogLine.further("  " + frame.getSTEAsString())));
    }
    log.add(lines);
  }

  private static String text(ILoggingEvent event) {
    String pattern = event.getMessage();
    if (pattern == null || !isLiteral(pattern)) {
      return LogLine.mark(String.valueOf(event.getFormattedMessage()));
    }
    Object[] values = event.getArgumentArray();
    return values == null
        ? pattern
        : MessageFormatter.basicArrayFormat(
            pattern, Stream.of(values).map(NodeLogAppender::text).toArray());
  }

  private static String text(@Nullable Object value) {
    String text = MessageFormatter.basicArrayFormat("{}", new Object[] {value});
    return value instanceof Integer || value instanceof Long || value instanceof Enum
        ? text
        : LogLine.mark(text);
  }

  /** The JVM pools literals, so interning a copy finds the literal itself, but no computed text. */
  @SuppressWarnings("ReferenceEquality")
  private static boolean isLiteral(String text) {
    return String.valueOf(text.toCharArray()).intern() == text;
  }
}
