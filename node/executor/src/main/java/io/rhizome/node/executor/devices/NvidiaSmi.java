// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.devices;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queries GPUs with the driver's {@code nvidia-smi}. Numbers them as CUDA does: in PCI bus order,
 * which the launcher configures, and filtered by {@code CUDA_VISIBLE_DEVICES}.
 */
final class NvidiaSmi implements GpuSource {
  private static final String PROGRAM = "nvidia-smi";

  /** WSL keeps the program here. Services do not have this directory on their {@code PATH}. */
  private static final String WSL_DIRECTORY = "/usr/lib/wsl/lib";

  /**
   * Matches UUID, total MiB, free MiB, utilisation and name. A GPU that shares main memory, such as
   * a Jetson's, has {@code [N/A]} in place of the numbers, and its UUID may lack {@code GPU-}.
   */
  private static final Pattern LINE =
      Pattern.compile("([^, ]+), (?:(\\d{1,9}), (\\d{1,9})|\\[[^,]*, \\[[^,]*), ([^,]*), (.*)");

  /** Matches a UUID and the first number of a version. */
  private static final Pattern VERSION = Pattern.compile("([^, ]+), (\\d{1,4})\\.[\\d.]+");

  private final Path program;
  private final Map<String, String> environment;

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
  @Override
  public List<Gpu> read() throws IOException, InterruptedException {
    String output = query("uuid,memory.total,memory.free,utilization.gpu,name");
    return visible(parse(output), environment.get("CUDA_VISIBLE_DEVICES"));
  }

  /** Queries the versions of the driver and of the visible cards. */
  CudaSupport readSupport() throws IOException, InterruptedException {
    List<String> uuids = read().stream().map(Gpu::uuid).toList();
    return new CudaSupport(
        majorVersions("driver_version", uuids).stream().findFirst().orElse(0),
        majorVersions("compute_cap", uuids));
  }

  private List<Integer> majorVersions(String field, List<String> uuids)
      throws InterruptedException {
    try {
      return query("uuid," + field)
          .lines()
          .map(line -> VERSION.matcher(line.strip()))
          .filter(fields -> fields.matches() && uuids.contains(fields.group(1)))
          .map(fields -> Integer.valueOf(fields.group(2)))
          .toList();
    } catch (IOException e) {
      // An old driver refuses a query with a field that it does not know.
      return List.of();
    }
  }

  private String query(String fields) throws IOException, InterruptedException {
    return ProgramOutput.of(
        new ProcessBuilder(
            program.toString(), "--query-gpu=" + fields, "--format=csv,noheader,nounits"));
  }

  /**
   * Parses the output. The driver reserves several hundred MiB that it reports as neither used nor
   * free, so all that is not free counts as used.
   */
  static List<Gpu> parse(String output) {
    List<Gpu> gpus = new ArrayList<>();
    for (String line : output.lines().toList()) {
      Matcher fields = LINE.matcher(line.strip());
      if (fields.matches()) {
        boolean discrete = fields.group(2) != null;
        long total = discrete ? Long.parseLong(fields.group(2)) << 20 : 0;
        long free = discrete ? Long.parseLong(fields.group(3)) << 20 : 0;
        String busy = fields.group(4);
        gpus.add(
            new Gpu(
                fields.group(1),
                fields.group(5),
                total,
                total - free,
                busy.matches("\\d{1,3}") ? Integer.parseInt(busy) : -1,
                discrete ? Gpu.Kind.DISCRETE : Gpu.Kind.INTEGRATED,
                Gpu.Access.CUDA));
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
