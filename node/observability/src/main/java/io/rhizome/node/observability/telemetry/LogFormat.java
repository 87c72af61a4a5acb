// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.filter.ThresholdFilter;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.Encoder;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import io.rhizome.node.base.log.NodeLog;
import org.slf4j.LoggerFactory;
import org.slf4j.bridge.SLF4JBridgeHandler;

/** Chooses where the log goes, and between the text format of {@link LogSetup} and JSON. */
public final class LogFormat {
  /** The property that holds the node's name. */
  static final String NODE = "node";

  /** The appender of {@link LogSetup}. */
  static final String TEXT = "text";

  private static final String KEPT = "kept";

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

  /** False if the user, or a program that runs several nodes, has configured Logback. */
  public static boolean isDefault() {
    return context().getLogger(Logger.ROOT_LOGGER_NAME).getAppender(TEXT) != null;
  }

  /** Adds all events of this process to a node's log from now on, and its uncaught exceptions. */
  public static void copyTo(NodeLog log) {
    NodeLogAppender appender = new NodeLogAppender(log);
    appender.setContext(context());
    appender.setName(KEPT);
    appender.start();
    Logger root = context().getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAppender(KEPT);
    root.addAppender(appender);
    Thread.setDefaultUncaughtExceptionHandler((thread, e) -> {
      Object[] name = {thread.getName()};
      appender.doAppend(
          new LoggingEvent("", root, Level.ERROR, "uncaught exception in thread {}", e, name));
      // Standard error gets what the JVM prints without a handler.
      System.err.print("Exception in thread \"" + thread.getName() + "\" ");
      e.printStackTrace(System.err);
    });
  }

  /** Writes only errors to standard error from now on, if its format is the default text. */
  public static void showOnlyErrors() {
    Appender<ILoggingEvent> terminal =
        context().getLogger(Logger.ROOT_LOGGER_NAME).getAppender(TEXT);
    if (terminal != null) {
      ThresholdFilter errors = new ThresholdFilter();
      errors.setLevel("ERROR");
      errors.start();
      terminal.addFilter(errors);
    }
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
