// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.Scheduler;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.LoggerFactory;

/** The one log of a run: the lines of all nodes and of the scenario, with virtual time and host. */
public final class Journal {
  private final PrintWriter out;
  private final List<Consumer<ILoggingEvent>> listeners = new ArrayList<>();

  Journal(Path file) throws IOException {
    out = new PrintWriter(file.toFile(), StandardCharsets.UTF_8);
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    Lines lines = new Lines();
    lines.setContext(root.getLoggerContext());
    lines.start();
    root.addAppender(lines);
  }

  /** Writes a line. */
  public void note(String text) {
    out.println(time() + " " + Host.current() + " " + text);
    out.flush();
  }

  /** Calls a listener with each warning and error, in the thread that logs it. */
  public void onWarning(Consumer<ILoggingEvent> listener) {
    onLog(event -> {
      if (event.getLevel().isGreaterOrEqual(Level.WARN)) {
        listener.accept(event);
      }
    });
  }

  /** Turns on the debug lines of one logger, and calls a listener with each of its messages. */
  public void onDebug(String logger, Consumer<String> listener) {
    ((Logger) LoggerFactory.getLogger(logger)).setLevel(Level.DEBUG);
    onLog(event -> {
      if (event.getLoggerName().equals(logger)) {
        listener.accept(event.getFormattedMessage());
      }
    });
  }

  /** Calls a listener with each event of any level, in the thread that logs it. */
  public void onLog(Consumer<ILoggingEvent> listener) {
    listeners.add(listener);
  }

  static String time() {
    return String.format(Locale.ROOT, "%.3f", Scheduler.nowNanos() / 1e9);
  }

  static String trace(Throwable failure) {
    StringWriter text = new StringWriter();
    failure.printStackTrace(new PrintWriter(text));
    return text.toString();
  }

  private final class Lines extends UnsynchronizedAppenderBase<ILoggingEvent> {
    @Override
    protected void append(ILoggingEvent event) {
      String logger = event.getLoggerName().substring(event.getLoggerName().lastIndexOf('.') + 1);
      IThrowableProxy thrown = event.getThrowableProxy();
      note(
          event.getLevel()
              + " "
              + logger
              + ": "
              + event.getFormattedMessage()
              + (thrown == null ? "" : "\n" + ThrowableProxyUtil.asString(thrown)));
      listeners.forEach(listener -> listener.accept(event));
    }
  }
}
