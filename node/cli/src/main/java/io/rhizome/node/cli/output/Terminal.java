// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Tells whether a person reads the output, which may then show codes that no log may hold. */
public final class Terminal {
  private Terminal() {}

  /** Returns whether the standard input and output are a terminal. */
  @SuppressWarnings("SystemConsoleNull")
  public static boolean isAttached() {
    Console console = System.console();
    try {
      return console != null && (Boolean) Console.class.getMethod("isTerminal").invoke(console);
    } catch (ReflectiveOperationException beforeJava22) {
      // Until then, there is a console only in a terminal.
      return true;
    }
  }

  /** Asks a question that "y" or "yes" confirms. Returns false if there is no terminal. */
  public static boolean confirms(String question) {
    Console console = isAttached() ? System.console() : null;
    String answer = console == null ? null : console.readLine("%s [y/N] ", question);
    return answer != null && answer.strip().matches("(?i)y|yes");
  }

  /**
   * Returns whether standard output and standard error both reach a terminal, also through the
   * pipes of {@code bin/loader.sh}. Only Linux tells if they differ.
   */
  public static boolean showsErrors() {
    String loader = System.getenv("RHIZOME_LOADER");
    try {
      if (loader != null) {
        Path output = Files.readSymbolicLink(Path.of("/proc", loader, "fd/1"));
        return output.toString().matches("/dev/(pts/|tty).*")
            && output.equals(Files.readSymbolicLink(Path.of("/proc", loader, "fd/2")));
      }
      return isAttached()
          && Files.isSameFile(Path.of("/proc/self/fd/1"), Path.of("/proc/self/fd/2"));
    } catch (IOException otherSystem) {
      return loader == null;
    }
  }
}
