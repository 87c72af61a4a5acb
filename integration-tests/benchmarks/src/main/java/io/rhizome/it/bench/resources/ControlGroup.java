// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.resources;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** A control group that limits memory or processor time (cgroup v1 or v2). */
public final class ControlGroup implements AutoCloseable {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final String PROCESSES = "cgroup.procs";
  private static final AtomicInteger CREATED = new AtomicInteger();

  private final Path group;

  private ControlGroup(Path group) {
    this.group = group;
  }

  /** The reason why this process cannot limit memory; empty if it can. */
  public static Optional<String> missing() {
    try {
      ofMemory(1L << 30).close();
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("control groups cannot be made here: " + e);
    }
  }

  /** Creates an empty group with a limit on its memory. */
  public static ControlGroup ofMemory(long bytes) throws IOException {
    return of("memory", "memory.limit_in_bytes", "memory.max", bytes);
  }

  /** Creates an empty group that gets this share of a core, in the kernel's periods of 100 ms. */
  public static ControlGroup ofCores(double cores) throws IOException {
    return of("cpu", "cpu.cfs_quota_us", "cpu.max", Math.round(cores * 100_000));
  }

  private static ControlGroup of(String controller, String fileOfV1, String fileOfV2, long value)
      throws IOException {
    Path first = ROOT.resolve(controller);
    boolean isFirst = Files.isDirectory(first);
    String name =
        "rhizome-bench-" + ProcessHandle.current().pid() + "-" + CREATED.incrementAndGet();
    Path group = Files.createDirectory((isFirst ? first : ROOT).resolve(name));
    ControlGroup limit = new ControlGroup(group);
    try {
      Files.writeString(group.resolve(isFirst ? fileOfV1 : fileOfV2), Long.toString(value));
      return limit;
    } catch (IOException e) {
      limit.close();
      throw e;
    }
  }

  /** Returns a command prefix that runs a process in the group. */
  public List<String> command() {
    String join = "echo $$ > '" + group.resolve(PROCESSES) + "' && exec \"$@\"";
    return List.of("sh", "-c", join, "sh");
  }

  /** Moves a running process into the group. */
  public void add(long pid) throws IOException {
    Files.writeString(group.resolve(PROCESSES), Long.toString(pid));
  }

  /** Removes the group, whose processes must have ended. */
  @Override
  public void close() {
    try {
      Files.delete(group);
    } catch (IOException e) {
      throw new UncheckedIOException("the control group " + group, e);
    }
  }
}
