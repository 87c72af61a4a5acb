// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.mesh;

import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.text.Printable;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The terminal's alternate screen, with unbuffered keys. Restores the terminal when it is closed or
 * the process is interrupted.
 */
final class FullScreen implements AutoCloseable {
  /** Switches to the alternate screen, hides the cursor and turns line wrapping off. */
  private static final String ENTER = "\033[?1049h\033[?25l\033[?7l";

  private static final String LEAVE = "\033[?7h\033[?25h\033[?1049l";
  private static final String HOME = "\033[H";
  private static final String CLEAR_LINE = "\033[2K";
  private static final String CLEAR_BELOW = "\033[J";
  private static final Size DEFAULT_SIZE = new Size(24, 80);

  private final PrintWriter out;
  private final String savedSettings;
  private boolean closed;

  record Size(int rows, int columns) {}

  FullScreen(PrintWriter out) throws IOException {
    this.out = out;
    savedSettings = stty("-g");
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "restore-terminal"));
    // A read returns after a tenth of a second if no key is pressed.
    stty("-icanon", "-echo", "min", "0", "time", "1");
    out.print(ENTER);
  }

  /**
   * Returns whether standard input and output are a terminal that can move its cursor. Windows
   * lacks the {@code stty} that this class needs.
   */
  static boolean isAvailable() throws IOException, InterruptedException {
    return !HostSystem.WINDOWS
        && !"dumb".equals(System.getenv("TERM"))
        && new ProcessBuilder("sh", "-c", "test -t 0 && test -t 1").inheritIO().start().waitFor()
            == 0;
  }

  Size size() throws IOException {
    String[] size = stty("size").split(" ", -1);
    return size.length != 2 || size[0].equals("0")
        ? DEFAULT_SIZE
        : new Size(Integer.parseInt(size[0]), Integer.parseInt(size[1]));
  }

  /** Replaces the screen's content. Cuts off the lines and columns that do not fit. */
  synchronized void draw(List<String> lines, Size size) {
    if (!closed) {
      out.print(
          lines.stream()
              .limit(size.rows())
              .map(Printable::escape)
              .map(line -> CLEAR_LINE + line.substring(0, Math.min(line.length(), size.columns())))
              .collect(Collectors.joining("\n", HOME, CLEAR_BELOW)));
      out.flush();
    }
  }

  /** Returns the next key, or -1 if none is pressed in time. */
  int awaitKey(Duration timeout) throws IOException {
    long endNanos = System.nanoTime() + timeout.toNanos();
    int key = -1;
    while (key < 0 && System.nanoTime() - endNanos < 0) {
      key = System.in.read();
    }
    return key;
  }

  private static String stty(String... arguments) throws IOException {
    ProcessBuilder command =
        new ProcessBuilder("stty").redirectInput(Redirect.INHERIT).redirectError(Redirect.DISCARD);
    command.command().addAll(List.of(arguments));
    try (InputStream output = command.start().getInputStream()) {
      return new String(output.readAllBytes(), StandardCharsets.UTF_8).strip();
    }
  }

  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    out.print(LEAVE);
    out.flush();
    try {
      stty(savedSettings);
    } catch (IOException e) {
      out.println("cannot restore the terminal; run: stty sane");
    }
  }
}
