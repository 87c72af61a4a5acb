// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.text.Printable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jline.terminal.Attributes;
import org.jline.terminal.Size;
import org.jline.terminal.Terminal;
import org.jline.terminal.TerminalBuilder;
import org.jline.utils.AttributedString;
import org.jline.utils.Curses;
import org.jline.utils.Display;
import org.jline.utils.InfoCmp.Capability;

/**
 * The terminal's alternate screen, with unbuffered keys. Restores the terminal when it is closed or
 * the process is interrupted.
 */
final class FullScreen implements AutoCloseable {
  private static final int DEFAULT_ROWS = 24;
  private static final int DEFAULT_COLUMNS = 80;

  private final Terminal terminal;
  private final Display display;

  /**
   * Goes directly to standard output, because JLine's shutdown hook may close the terminal first.
   */
  private final String leave;

  private boolean closed;

  private FullScreen(Terminal terminal) {
    this.terminal = terminal;
    display = new Display(terminal, true);
    leave = sequence(Capability.cursor_normal) + sequence(Capability.exit_ca_mode);
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "restore-terminal"));
    terminal.enterRawMode();
    // Raw mode would turn Ctrl-C into a key, which nobody reads while a node is slow.
    Attributes attributes = terminal.getAttributes();
    attributes.setLocalFlag(Attributes.LocalFlag.ISIG, true);
    terminal.setAttributes(attributes);
    terminal.puts(Capability.enter_ca_mode);
    terminal.puts(Capability.cursor_invisible);
    display.clear();
  }

  private String sequence(Capability capability) {
    return Curses.tputs(Objects.requireNonNullElse(terminal.getStringCapability(capability), ""));
  }

  /** Returns empty unless standard input and output are a terminal that can move its cursor. */
  static Optional<FullScreen> open() throws IOException {
    Terminal terminal =
        TerminalBuilder.builder()
            .systemOutput(TerminalBuilder.SystemOutput.SysOut)
            .nativeSignals(false)
            .graphemeCluster(false)
            .dumb(true)
            .build();
    if (terminal.getStringCapability(Capability.cursor_address) == null) {
      terminal.close();
      return Optional.empty();
    }
    return Optional.of(new FullScreen(terminal));
  }

  int rows() {
    return terminal.getRows() > 0 ? terminal.getRows() : DEFAULT_ROWS;
  }

  /** Replaces the screen's content. Cuts off the lines and columns that do not fit. */
  synchronized void draw(List<String> lines) {
    if (!closed) {
      int columns = terminal.getColumns() > 0 ? terminal.getColumns() : DEFAULT_COLUMNS;
      display.resize(Size.of(columns, rows()));
      display.update(
          lines.stream()
              .limit(rows())
              .map(line ->
                  new AttributedString(Printable.escape(line)).columnSubSequence(0, columns))
              .toList(),
          0);
    }
  }

  /** Returns the next key, or a negative number if none is pressed in time. */
  int awaitKey(Duration timeout) throws IOException {
    return terminal.reader().read(timeout.toMillis());
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    System.out.print(leave);
    System.out.flush();
    try {
      terminal.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
