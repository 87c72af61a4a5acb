// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.backend;

import io.rhizome.node.executor.devices.Gpu;
import io.rhizome.node.executor.devices.Gpu.Access;
import io.rhizome.node.executor.devices.Gpu.Kind;
import io.rhizome.node.executor.devices.GpuLibrary;
import io.rhizome.node.executor.devices.GpuSource;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.node.executor.devices.ProgramOutput;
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
 * This machine's {@code llama-server}, and the GPUs that its build can use. Asking the program
 * starts a driver, so its answer is kept until the program is replaced. Thread-safe.
 */
public final class LlamaProgram implements GpuSource {
  /** With this variable of llama.cpp, an operator names the only devices that it may use. */
  static final String DEVICE_VARIABLE = "LLAMA_ARG_DEVICE";

  private static final String PROGRAM = "llama-server";

  /** Matches the device, its product name, and its total and free MiB. */
  private static final Pattern LINE =
      Pattern.compile("(\\w+): (.*) \\(([1-9]\\d{0,8}) MiB, (\\d{1,9}) MiB free\\)");

  private static final Pattern SOFTWARE = Pattern.compile("(?i)llvmpipe|lavapipe|swiftshader");

  /** The list does not tell the kind. This guess counts only for a GPU that no driver lists. */
  private static final Pattern INTEGRATED =
      Pattern.compile(
          "Apple M|Radeon(\\(TM\\))? (\\d+[MS] )?Graphics|Intel(?!.* [AB]\\d{2,3})|Adreno|Mali|V3D");

  private final @Nullable Path configured;
  private final @Nullable Path gpuLibraries;
  private final Map<String, String> environment;

  /** The path and the time of change of the program that gave {@link #listed}. */
  private String asked = "";

  private List<Gpu> listed = List.of();
  private volatile String fault = "";

  /** Uses the configured program, else that of {@code gpu setup}, else that on the {@code PATH}. */
  public LlamaProgram(
      @Nullable Path configured, @Nullable Path gpuLibraries, Map<String, String> environment) {
    this.configured = configured;
    this.gpuLibraries = gpuLibraries;
    this.environment = environment;
  }

  public Optional<Path> find() {
    Stream<Path> candidates =
        configured != null
            ? Stream.of(configured.toAbsolutePath())
            : Stream.concat(
                GpuLibrary.LLAMA.find(gpuLibraries).stream()
                    .map(directory -> directory.toAbsolutePath().resolve("bin/" + PROGRAM)),
                HostSystem.onPath(PROGRAM, environment));
    return candidates
        .filter(path -> path.isAbsolute() && Files.isRegularFile(path) && Files.isExecutable(path))
        .findFirst();
  }

  /** Explains why {@link #find} is empty. */
  String absence() {
    return configured == null ? "this node has none on its PATH" : configured + " is not a program";
  }

  /** Returns the error of the last listing; empty if there was none. */
  String fault() {
    return fault;
  }

  @Override
  public synchronized List<Gpu> read() throws IOException, InterruptedException {
    Path program = find().orElse(null);
    if (program == null) {
      return List.of();
    }
    String identity = program + " " + Files.getLastModifiedTime(program);
    if (!identity.equals(asked)) {
      ProcessBuilder command = new ProcessBuilder(program.toString(), "--list-devices");
      LlamaEnvironment.prepare(command.environment(), "");
      command.environment().remove(DEVICE_VARIABLE);
      try {
        listed = parse(ProgramOutput.of(command), environment.get(DEVICE_VARIABLE));
        fault = "";
      } catch (IOException e) {
        listed = List.of();
        fault = String.valueOf(e.getMessage());
      }
      asked = identity;
    }
    return listed;
  }

  @Override
  public synchronized void expire() {
    asked = "";
  }

  /**
   * Reads the output of {@code --list-devices}. Accelerators of the CPU, such as BLAS, have no
   * memory and are left out.
   *
   * @param allowed the comma-separated devices to keep; null for all
   */
  static List<Gpu> parse(String output, @Nullable String allowed) {
    List<Gpu> gpus = new ArrayList<>();
    for (String line : output.lines().toList()) {
      Matcher fields = LINE.matcher(line.strip());
      if (fields.matches()
          && (allowed == null || List.of(allowed.split(",", -1)).contains(fields.group(1)))) {
        String name = fields.group(2);
        long total = Long.parseLong(fields.group(3)) << 20;
        long used = Math.max(0, total - (Long.parseLong(fields.group(4)) << 20));
        Access access = new Access(false, false, fields.group(1));
        gpus.add(new Gpu(fields.group(1), name, total, used, -1, kind(name), access));
      }
    }
    return gpus;
  }

  private static Kind kind(String name) {
    if (SOFTWARE.matcher(name).find()) {
      return Kind.SOFTWARE;
    }
    return INTEGRATED.matcher(name).find() ? Kind.INTEGRATED : Kind.DISCRETE;
  }
}
