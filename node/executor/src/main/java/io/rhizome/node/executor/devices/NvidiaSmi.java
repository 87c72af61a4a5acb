// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries GPUs with the driver's {@code nvidia-smi}. Numbers them as CUDA does: in PCI bus order,
 * which the launcher configures, and filtered by {@code CUDA_VISIBLE_DEVICES}. Not thread-safe.
 */
final class NvidiaSmi {
  private static final String PROGRAM = "nvidia-smi";

  /** WSL keeps the program here. Services do not have this directory on their {@code PATH}. */
  private static final String WSL_DIRECTORY = "/usr/lib/wsl/lib";

  private static final Logger log = LoggerFactory.getLogger(NvidiaSmi.class);
  private static final long LIMIT_SECONDS = 20;

  /** Matches UUID, total MiB, free MiB, utilisation (not reported by all GPUs) and name. */
  private static final Pattern LINE =
      Pattern.compile("(GPU-[^, ]+), (\\d{1,9}), (\\d{1,9}), ([^,]*), (.*)");

  private final Path program;
  private final Map<String, String> environment;
  private boolean firstRead = true;

  private NvidiaSmi(Path program, Map<String, String> environment) {
    this.program = program;
    this.environment = environment;
  }

  /** Finds the program on the {@code PATH} or in WSL. Returns empty if no driver is installed. */
  static Optional<NvidiaSmi> find(Map<String, String> environment) {
    if (HostSystem.onPath(PROGRAM, environment).findAny().isEmpty()) {
      return Optional.empty();
    }
    return Stream.concat(
            HostSystem.onPath(PROGRAM, environment), Stream.of(Path.of(WSL_DIRECTORY, PROGRAM)))
        .filter(Files::isExecutable)
        .map(found -> new NvidiaSmi(found, environment))
        .findFirst();
  }

  /** Queries the GPUs. Blocks for about 50 ms. An exception includes the driver's message. */
  List<Gpu> read() throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(
                program.toString(),
                "--query-gpu=uuid,memory.total,memory.free,utilization.gpu,name",
                "--format=csv,noheader,nounits")
            .redirectErrorStream(true)
            .start();
    try {
      // The output fits in the pipe buffer, so the program can exit before it is read.
      if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS)) {
        throw new IOException(program + " did not answer within " + LIMIT_SECONDS + " s");
      }
      String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (process.exitValue() != 0) {
        throw new IOException(program + " fails: " + output.strip());
      }
      if (firstRead) {
        firstRead = false;
        for (String gpu : skipped(output)) {
          log.warn("a GPU is not used, because {} reports no memory for it: {}", PROGRAM, gpu);
        }
      }
      return visible(parse(output), environment.get("CUDA_VISIBLE_DEVICES"));
    } finally {
      process.destroyForcibly();
    }
  }

  /** Returns the lines of GPUs that {@link #parse} skips. */
  static List<String> skipped(String output) {
    return output
        .lines()
        .map(String::strip)
        .filter(line -> line.startsWith("GPU-") && !LINE.matcher(line).matches())
        .toList();
  }

  /**
   * Parses the output, skipping GPUs that do not report their memory. The driver reserves several
   * hundred MiB that it reports as neither used nor free, so all that is not free counts as used.
   */
  static List<Gpu> parse(String output) {
    List<Gpu> gpus = new ArrayList<>();
    for (String line : output.lines().toList()) {
      Matcher fields = LINE.matcher(line.strip());
      if (fields.matches()) {
        long total = Long.parseLong(fields.group(2)) << 20;
        long free = Long.parseLong(fields.group(3)) << 20;
        String busy = fields.group(4);
        gpus.add(
            new Gpu(
                fields.group(1),
                fields.group(5),
                total,
                total - free,
                busy.matches("\\d{1,3}") ? Integer.parseInt(busy) : -1));
      }
    }
    return gpus;
  }

  /**
   * Returns the GPUs visible to this process, in CUDA's order.
   *
   * @param devices comma-separated indices or UUID prefixes, or null for all; CUDA stops at the
   *     first invalid entry
   */
  static List<Gpu> visible(List<Gpu> gpus, @Nullable String devices) {
    if (devices == null) {
      return gpus;
    }
    List<Gpu> chosen = new ArrayList<>();
    for (String device : devices.split(",", -1)) {
      String wanted = device.strip();
      Optional<Gpu> found =
          wanted.matches("\\d{1,3}")
              ? gpus.stream().skip(Integer.parseInt(wanted)).findFirst()
              : gpus.stream()
                  .filter(gpu -> wanted.startsWith("GPU-") && gpu.uuid().startsWith(wanted))
                  .findFirst();
      if (found.isEmpty() || chosen.contains(found.get())) {
        break;
      }
      chosen.add(found.get());
    }
    return chosen;
  }
}
