// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;

/**
 * Gives each storm a core of its own if the storms take all cores. The threads of a storm take
 * turns, so Linux would move it between cores all the time, and it would lose its caches.
 */
final class Cores {
  private static final Path TASKSET = Path.of("/usr/bin/taskset");
  private static final String ALLOWED = "Cpus_allowed_list:";
  private static final ThreadLocal<Integer> OWN = new ThreadLocal<>();

  private Cores() {}

  /** Returns a thread for each of the storms that run at a time. */
  static ExecutorService newRunners(int storms) throws IOException {
    List<Integer> allowed =
        Files.isExecutable(TASKSET)
            ? allowedBy(Files.readAllLines(Path.of("/proc/self/status")))
            : List.of();
    Queue<Integer> free =
        new ConcurrentLinkedQueue<>(allowed.size() == storms ? allowed : List.of());
    return Executors.newFixedThreadPool(
        storms,
        work ->
            new Thread(() -> {
              OWN.set(free.poll());
              work.run();
            }));
  }

  /** Returns the words that start a command on the calling thread's core, if it has one. */
  static List<String> launcher() {
    Integer core = OWN.get();
    return core == null ? List.of() : List.of(TASKSET.toString(), "-c", core.toString());
  }

  /** Reads a list such as {@code 0-2,6} from the status of a process. */
  static List<Integer> allowedBy(List<String> status) {
    return status.stream()
        .filter(line -> line.startsWith(ALLOWED))
        .flatMap(line -> Arrays.stream(line.substring(ALLOWED.length()).strip().split(",", -1)))
        .map(range -> range.split("-", -1))
        .flatMapToInt(ends ->
            IntStream.rangeClosed(
                Integer.parseInt(ends[0]), Integer.parseInt(ends[ends.length - 1])))
        .boxed()
        .toList();
  }
}
