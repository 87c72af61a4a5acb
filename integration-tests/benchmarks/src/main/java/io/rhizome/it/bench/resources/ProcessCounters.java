// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Reads the Linux counters of a process. See proc(5). */
public final class ProcessCounters {
  /** Linux reports CPU time in hundredths of a second to user space. */
  private static final double TICKS_PER_SECOND = 100;

  /** Matches the names of HotSpot's compiler threads. */
  private static final Pattern COMPILER = Pattern.compile("^\\d+ \\(C[12] Compiler");

  private static final Pattern VOLUNTARY_SWITCHES =
      Pattern.compile("\\nvoluntary_ctxt_switches:\\s+(\\d+)");

  private static final int USER_TIME = 11;
  private static final int SYSTEM_TIME = 12;
  private static final int CHILDREN_USER_TIME = 13;
  private static final int CHILDREN_SYSTEM_TIME = 14;
  private static final int NICE = 16;

  private ProcessCounters() {}

  /** CPU seconds that all threads of a process have used, in user and in kernel mode. */
  public static double cpuSeconds(long pid) throws IOException {
    return parseCpuSeconds(Files.readString(proc(pid).resolve("stat")));
  }

  /** CPU seconds of the child processes that have ended, and for which a process has waited. */
  public static double endedChildrenCpuSeconds(long pid) throws IOException {
    String[] fields = afterName(Files.readString(proc(pid).resolve("stat")));
    long ticks =
        Long.parseLong(fields[CHILDREN_USER_TIME]) + Long.parseLong(fields[CHILDREN_SYSTEM_TIME]);
    return ticks / TICKS_PER_SECOND;
  }

  /** Returns how often each running thread has gone to sleep, by the thread's id. */
  public static Map<Long, Long> voluntarySwitches(long pid) throws IOException {
    Map<Long, Long> switches = new HashMap<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(proc(pid).resolve("task"))) {
      for (Path thread : threads) {
        Matcher count = VOLUNTARY_SWITCHES.matcher(read(thread, "status"));
        if (count.find()) {
          switches.put(Long.valueOf(thread.getFileName().toString()), Long.valueOf(count.group(1)));
        }
      }
    }
    return switches;
  }

  /** CPU seconds of each running compiler thread of a Java process. */
  static Map<Path, Double> compilerSeconds(long pid) throws IOException {
    return threadSeconds(pid, COMPILER);
  }

  private static Map<Path, Double> threadSeconds(long pid, Pattern name) throws IOException {
    Map<Path, Double> seconds = new HashMap<>();
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(proc(pid).resolve("task"))) {
      for (Path thread : threads) {
        String stat = read(thread, "stat");
        if (name.matcher(stat).find()) {
          seconds.put(thread, parseCpuSeconds(stat));
        }
      }
    }
    return seconds;
  }

  /** Returns a file of a thread, or an empty string if the thread has exited. */
  private static String read(Path thread, String file) throws IOException {
    try {
      return Files.readString(thread.resolve(file));
    } catch (IOException e) {
      if (Files.exists(thread)) {
        throw e;
      }
      return "";
    }
  }

  /**
   * CPU seconds that the running threads with these names have used. A name has at most 15
   * characters.
   */
  public static double threadSeconds(long pid, List<String> names) throws IOException {
    Pattern named = Pattern.compile("^\\d+ \\((" + String.join("|", names) + ")\\)");
    return threadSeconds(pid, named).values().stream().mapToDouble(Double::doubleValue).sum();
  }

  /** Returns the nice value of the first thread whose name starts with {@code name}. */
  public static int niceness(long pid, String name) throws IOException {
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(proc(pid).resolve("task"))) {
      for (Path thread : threads) {
        String stat = read(thread, "stat");
        if (stat.contains("(" + name)) {
          return Integer.parseInt(afterName(stat)[NICE]);
        }
      }
    }
    throw new IllegalArgumentException("no thread of process " + pid + " is called " + name);
  }

  /** Returns the {@code stat} fields after the name, which may contain spaces and parentheses. */
  private static String[] afterName(String stat) {
    return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
  }

  /** Reads a line of {@code /proc/PID/stat}. */
  public static double parseCpuSeconds(String stat) {
    String[] afterName = afterName(stat);
    long ticks = Long.parseLong(afterName[USER_TIME]) + Long.parseLong(afterName[SYSTEM_TIME]);
    return ticks / TICKS_PER_SECOND;
  }

  /** Resident memory of a process in MB (2^20 bytes). */
  public static double residentMb(long pid) throws IOException {
    return parseResidentMb(Files.readAllLines(proc(pid).resolve("status")));
  }

  /** Reads the lines of {@code /proc/PID/status}. */
  public static double parseResidentMb(List<String> status) {
    for (String line : status) {
      if (line.startsWith("VmRSS:")) {
        return Long.parseLong(line.replaceAll("[^0-9]", "")) / 1024.0;
      }
    }
    throw new IllegalArgumentException("no VmRSS in a process's status");
  }

  /** Returns the number of a process's threads. */
  public static long threads(long pid) throws IOException {
    return countEntries(proc(pid).resolve("task"));
  }

  /** Returns the number of a process's open files, sockets included. */
  public static long openFiles(long pid) throws IOException {
    return countEntries(proc(pid).resolve("fd"));
  }

  private static long countEntries(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.count();
    }
  }

  private static Path proc(long pid) {
    return Path.of("/proc", String.valueOf(pid));
  }
}
