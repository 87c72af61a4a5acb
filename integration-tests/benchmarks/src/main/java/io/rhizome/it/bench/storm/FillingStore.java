// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A directory of a node that needs more than a quarter of an hour to fill. Its growth within a soak
 * proves no leak, so it has a budget instead.
 */
enum FillingStore {
  /** Levels off at 64 MiB. Its bound of 96 MiB would hide an hour without any truncation. */
  JOB_LOG("jobs/ignite/wal", 80),
  /** Ignite's pages, whose free space is reused but never returned, and its checkpoint markers. */
  JOB_PAGES("jobs/ignite/db", 16),
  /** The last 1,024 changes, in a copy and in snapshots, and a voter's segments of 1 MiB. */
  POLICY("policy", 6),
  /** At 1.5 MiB an hour, a week fills its bound. The rest allows for the start of the mesh. */
  HISTORY("history", 2),
  /** Two files of 1 MiB, and their directory. */
  LOG("log", 2.1);

  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(1);

  private final String path;
  final double budgetMb;

  FillingStore(String path, double budgetMb) {
    this.path = path;
    this.budgetMb = budgetMb;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT) + "_mb";
  }

  /** Returns this store's blocks in a node's directory, without a voter's reserve of fixed size. */
  double measureMb(Path node) throws IOException, InterruptedException {
    Path store = node.resolve(path);
    return Files.exists(store) ? countBlocksMb(store, List.of(".reserve")) : 0;
  }

  /** Returns the blocks of a node's directory that are in none of these stores. */
  static double measureRestMb(Path node) throws IOException, InterruptedException {
    return countBlocksMb(node, Arrays.stream(values()).map(store -> store.path).toList());
  }

  /** Ignores the status of {@code du}, which is 1 if the node deleted a file meanwhile. */
  private static double countBlocksMb(Path directory, List<String> excluded)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("du", "-sk"));
    excluded.forEach(path -> words.add("--exclude=./" + path));
    String line = Command.run(directory, COMMAND_LIMIT, words).out();
    return Long.parseLong(line.split("\\s", -1)[0]) / 1024.0;
  }
}
