// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The heap that the threads of another JVM have allocated so far, as {@code jcmd} prints it: with
 * at least three digits for each thread.
 *
 * @param byThread the bytes of each running thread, by its number
 */
record AllocatedBytes(Map<String, Long> byThread) {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(1);
  private static final String UNITS = "BKMG";
  private static final Pattern THREAD =
      Pattern.compile("(?m)^\".*\" #(\\d+) .* allocated=(\\d+)([" + UNITS + "]) ");

  static AllocatedBytes read(long pid) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    List<String> words = List.of(jcmd, String.valueOf(pid), "Thread.print", "-e");
    return parse(Command.run(Path.of("."), COMMAND_LIMIT, words).orThrow().out());
  }

  static AllocatedBytes parse(String threadDump) throws IOException {
    Map<String, Long> byThread = new HashMap<>();
    for (Matcher thread = THREAD.matcher(threadDump); thread.find(); ) {
      int shift = 10 * UNITS.indexOf(thread.group(3));
      byThread.put(thread.group(1), Long.parseLong(thread.group(2)) << shift);
    }
    if (byThread.isEmpty()) {
      throw new IOException("jcmd printed no thread's allocation: " + threadDump);
    }
    return new AllocatedBytes(byThread);
  }

  /** Returns the bytes since an earlier reading. Threads that have ended meanwhile are left out. */
  long since(AllocatedBytes earlier) {
    return byThread.entrySet().stream()
        .mapToLong(thread -> thread.getValue() - earlier.byThread.getOrDefault(thread.getKey(), 0L))
        .sum();
  }
}
