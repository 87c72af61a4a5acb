// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.telemetry;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.encoder.PatternLayoutEncoder;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.rolling.FixedWindowRollingPolicy;
import ch.qos.logback.core.rolling.RollingFileAppender;
import ch.qos.logback.core.rolling.SizeBasedTriggeringPolicy;
import ch.qos.logback.core.util.FileSize;
import java.nio.file.Path;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Switches between the text format of {@link LogSetup} and JSON. */
public final class LogFormat {
  /** The property that holds the node's name. */
  static final String NODE = "node";

  /** The appender of {@link LogSetup}. */
  static final String TEXT = "text";

  private static final long MAX_FILE_BYTES = 4 << 20;

  private LogFormat() {}

  /**
   * Writes log lines in that format from now on, those of libraries that use {@code
   * java.util.logging} too.
   *
   * @param json one JSON object a line, else text
   */
  public static void apply(boolean json) {
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    if (json) {
      useJson(context());
    }
  }

  private static void useJson(LoggerContext context) {
    JsonLayout layout = new JsonLayout();
    layout.setContext(context);
    layout.start();
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout);
    encoder.start();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(appender(context, "json", encoder));
    root.detachAppender(TEXT);
  }

  /** Creates an appender for standard error. Standard output is reserved for command output. */
  static Appender<ILoggingEvent> appender(
      LoggerContext context, String name, Encoder<ILoggingEvent> encoder) {
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setName(name);
    appender.setTarget("System.err");
    appender.setEncoder(encoder);
    appender.start();
    return appender;
  }

  /**
   * Writes text lines to a file from now on, and only errors to standard error as well. A full file
   * replaces the one before it. Does nothing if the user has configured Logback.
   *
   * @return whether the file is written
   */
  public static boolean divertTo(Path file) {
    LoggerContext context = context();
    Logger root = context.getLogger(Logger.ROOT_LOGGER_NAME);
    Appender<ILoggingEvent> terminal = root.getAppender(TEXT);
    if (terminal == null) {
      return false;
    }
    PatternLayoutEncoder encoder = new PatternLayoutEncoder();
    encoder.setContext(context);
    encoder.setPattern("%d{yyyy-MM-dd} " + LogSetup.PATTERN);
    encoder.start();
    RollingFileAppender<ILoggingEvent> appender = new RollingFileAppender<>();
    appender.setContext(context);
    appender.setFile(file.toString());
    appender.setEncoder(encoder);
    FixedWindowRollingPolicy rolling = new FixedWindowRollingPolicy();
    rolling.setContext(context);
    rolling.setParent(appender);
    // Logback would read these characters of a directory as parts of its pattern.
    rolling.setFileNamePattern(
        file.toString().replace('\\', '/').replaceAll("[%()]", "\\\\$0") + ".%i");
    rolling.setMaxIndex(1);
    rolling.start();
    SizeBasedTriggeringPolicy<ILoggingEvent> trigger = new SizeBasedTriggeringPolicy<>();
    trigger.setContext(context);
    trigger.setMaxFileSize(new FileSize(MAX_FILE_BYTES));
    trigger.start();
    appender.setRollingPolicy(rolling);
    appender.setTriggeringPolicy(trigger);
    appender.start();
    if (appender.isStarted()) {
      ThresholdFilter errors = new ThresholdFilter();
      errors.setLevel("ERROR");
      errors.start();
      terminal.addFilter(errors);
      root.addAppender(appender);
    }
    return appender.isStarted();
  }

  /** Sets the node name for JSON log lines. */
  public static void name(String node) {
    context().putProperty(NODE, node);
  }

  private static LoggerContext context() {
    if (LoggerFactory.getILoggerFactory() instanceof LoggerContext context) {
      return context;
    }
    throw new IllegalStateException("another logging library than Logback is on the class path");
  }
}
