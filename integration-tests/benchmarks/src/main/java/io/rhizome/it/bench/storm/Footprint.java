// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Command;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.bench.resources.ProcessCounters;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A resource of which a node must not take ever more. */
enum Footprint {
  /** The objects that survive a full collection, in MB. */
  HEAP,
  /** All memory of the process, in MB. */
  RESIDENT,
  THREADS,
  /** Open files and sockets. */
  FILES,
  /** The blocks of the node's directory outside each {@link FillingStore}, in MB. */
  DISK;

  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(1);
  private static final Pattern HEAP_TOTAL = Pattern.compile("(?m)^Total +\\d+ +(\\d+)");

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  double measure(NodeProcess node) throws IOException, InterruptedException {
    return switch (this) {
      case HEAP -> liveHeapMb(node);
      case RESIDENT -> ProcessCounters.residentMb(node.pid());
      case THREADS -> (double) ProcessCounters.threads(node.pid());
      case FILES -> (double) ProcessCounters.openFiles(node.pid());
      case DISK -> FillingStore.measureRestMb(node.directory());
    };
  }

  private static double liveHeapMb(NodeProcess node) throws IOException, InterruptedException {
    String jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd").toString();
    String histogram = run(jcmd, String.valueOf(node.pid()), "GC.class_histogram").orThrow().out();
    Matcher total = HEAP_TOTAL.matcher(histogram);
    if (!total.find()) {
      throw new IOException("jcmd printed no total for " + node.name() + ": " + histogram);
    }
    return Long.parseLong(total.group(1)) / (double) (1 << 20);
  }

  private static Command run(String... words) throws IOException, InterruptedException {
    return Command.run(Path.of("."), COMMAND_LIMIT, List.of(words));
  }
}
