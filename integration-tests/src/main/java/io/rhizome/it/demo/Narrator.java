// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.demo;

import com.google.errorprone.annotations.FormatMethod;
import java.io.PrintStream;
import java.util.Locale;

/** Prints the demo's progress with the elapsed time. */
final class Narrator {
  private final PrintStream out;
  private final long startNanos = System.nanoTime();

  Narrator(PrintStream out) {
    this.out = out;
  }

  /** Prints the heading of a step. */
  @FormatMethod
  void step(String format, Object... values) {
    out.println();
    out.printf(
        Locale.ROOT, "[%5.1f s] %s%n", seconds(), String.format(Locale.ROOT, format, values));
  }

  /** Prints an indented line within a step. */
  @FormatMethod
  void line(String format, Object... values) {
    out.println("          " + String.format(Locale.ROOT, format, values));
  }

  /** Prints text verbatim. */
  void text(Object text) {
    out.print(text);
  }

  double seconds() {
    return (System.nanoTime() - startNanos) / 1e9;
  }
}
