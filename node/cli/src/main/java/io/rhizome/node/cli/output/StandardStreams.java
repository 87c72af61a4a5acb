// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.output;

import com.sun.jna.Function;
import com.sun.jna.Pointer;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * The standard output and error of the process, in UTF-8. A Windows console would read those bytes
 * in its own code page, so it gets the characters themselves.
 */
public final class StandardStreams {
  private static final int STD_OUTPUT_HANDLE = -11;
  private static final int STD_ERROR_HANDLE = -12;

  /** Makes a console obey the escape sequences for colours. */
  private static final int ENABLE_VIRTUAL_TERMINAL_PROCESSING = 4;

  private StandardStreams() {}

  public static PrintWriter out() {
    return open(System.out, STD_OUTPUT_HANDLE);
  }

  public static PrintWriter err() {
    return open(System.err, STD_ERROR_HANDLE);
  }

  private static PrintWriter open(PrintStream stream, int device) {
    if (System.getProperty("os.name").startsWith("Windows")) {
      try {
        Pointer handle =
            Function.getFunction("kernel32", "GetStdHandle").invokePointer(new Object[] {device});
        int[] mode = {0};
        if (call("GetConsoleMode", handle, mode)) {
          var _ = call("SetConsoleMode", handle, mode[0] | ENABLE_VIRTUAL_TERMINAL_PROCESSING);
          return new PrintWriter(new BufferedWriter(new ConsoleWriter(handle)), true);
        }
      } catch (LinkageError e) {
        // A policy may forbid JNA's library in the temporary folder. ASCII is still readable then.
      }
    }
    return new PrintWriter(stream, true, StandardCharsets.UTF_8);
  }

  private static boolean call(String function, Object... arguments) {
    return Function.getFunction("kernel32", function).invokeInt(arguments) != 0;
  }

  private static final class ConsoleWriter extends Writer {
    private final Pointer handle;

    ConsoleWriter(Pointer handle) {
      this.handle = handle;
    }

    @Override
    public void write(char[] text, int offset, int length) throws IOException {
      int[] written = {0};
      for (int at = offset; at < offset + length; at += written[0]) {
        char[] rest = Arrays.copyOfRange(text, at, offset + length);
        if (!call("WriteConsoleW", handle, rest, rest.length, written, Pointer.NULL)
            || written[0] == 0) {
          throw new IOException("the console is closed");
        }
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
