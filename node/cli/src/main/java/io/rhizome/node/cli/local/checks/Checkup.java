// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import com.sun.management.OperatingSystemMXBean;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.executor.backend.OnnxRuntime;
import io.rhizome.v1.RunChecksResponse;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the checks of a machine, and collects what a bug report may say about it. Blocks. */
public final class Checkup {
  private static final String NVIDIA_VENDOR = "0x10de";

  /** Matches a URL, whose user, path or query may hold a secret. Groups its scheme and host. */
  private static final Pattern URL = Pattern.compile("(\\w+://)(?:[^\\s/?#]*@)?([^\\s/?#,]*)\\S*");

  /** The settings that a report may show. None of them holds a secret, except in a URL. */
  private static final Pattern REPORTED =
      Pattern.compile(
          String.join(
              "|",
              "data|engines|node\\.name|plugins|seeds",
              "api\\.(advertise|allowModelControl|bind|certificate|key|plaintext|port|tlsPort)",
              "engineSearch\\.(ports|repeat)",
              "executor\\.(device|gpuLibraries|llamaServer|onnxLibraries|queue|workers)",
              "frigate\\.(bind|labels|model|port)",
              "http\\.(bind|certificate|containers|corsOrigins|key|plaintext|port|proxiedClients)",
              "identity\\.(authority|meshKey|roster)",
              "jobs\\.(dataPort|enabled|forced|forgetNodeAfter|maxBytes|port)",
              "log\\.format",
              "mesh\\.(advertise|bind|discover|port)",
              "policy\\.replaceVoterAfter|power\\.(idleWatts|maxWatts)|transfer\\.maxRate",
              "request\\.(defaultTimeout|maxBytes|streamIdleTimeout)",
              "storage\\.(encrypted|sealKey)",
              "telemetry\\.(drift|otlp|otlpCa|statsd|statsdFlavor)"));

  private Checkup() {}

  /**
   * Checks the node that runs in this process. Tries no model on a GPU, because that would take
   * memory from the node's own.
   */
  public static RunChecksResponse ofThisProcess(ConfigReport settings) {
    NodeConfig config = settings.read();
    List<CheckResult> results = new ArrayList<>(List.of(StorageCheck.write(config.data())));
    try {
      results.add(StorageCheck.run(config, System.getenv()));
    } catch (IOException e) {
      results.add(
          CheckResult.failed(
              "storage", "cannot use " + e.getMessage(), "check the disk and the file's owner"));
    }
    results.addAll(ofMachine(config, List.of(gpuDriver())));
    return describe(settings, results);
  }

  /** Checks the driver of the machine's GPU. */
  public static CheckResult gpuDriver() {
    return new MachineChecks(ProgramAnswer::of).gpu(hasNvidiaCard());
  }

  /** Checks the engines, the machine and its programs. Lists the GPUs' results among those. */
  public static List<CheckResult> ofMachine(NodeConfig config, List<CheckResult> gpus) {
    List<CheckResult> engines = EngineChecks.run(config, System.getenv());
    List<CheckResult> results = new ArrayList<>(engines);
    MachineChecks machine = new MachineChecks(ProgramAnswer::of);
    FirewallAdvice.ofThisMachine(config).check(ProgramAnswer::of).ifPresent(results::add);
    results.add(machine.clock(Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    results.add(machine.glibc(System.getProperty("os.name")));
    MachineChecks.visualCpp(Path.of(System.getProperty("java.home"))).ifPresent(results::add);
    results.add(
        MachineChecks.memory(
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize()));
    OnnxRuntime.findFault(config.executor().onnxLibraries())
        .ifPresent(fault ->
            results.add(
                CheckResult.failed(
                    "libraries", "no ONNX model loads: " + fault, OnnxRuntime.CACHE_REMEDY)));
    results.addAll(gpus);
    Path llamaServer = config.executor().llamaServer();
    boolean optional = llamaServer == null && EngineChecks.anyAnswers(engines);
    Stream.of(machine.llamaServer(llamaServer), machine.ffmpeg())
        .map(program -> optional ? MachineChecks.asOptional(program) : program)
        .forEach(results::add);
    return results;
  }

  /** Adds the versions and the listed settings; no settings if some were misunderstood. */
  public static RunChecksResponse describe(ConfigReport settings, List<CheckResult> results) {
    RunChecksResponse.Builder all = RunChecksResponse.newBuilder();
    results.forEach(result -> all.addChecks(result.toMessage()));
    all.putVersions("version", "rhizome " + Version.NUMBER + ", Java " + Runtime.version());
    Stream.of("os.name", "os.version", "os.arch", "java.version")
        .forEach(property -> all.putVersions(property, System.getProperty(property)));
    if (settings.problems().isEmpty()) {
      settings.values().stream()
          .filter(value -> REPORTED.matcher(value.key()).matches())
          .forEach(
              value -> all.putSettings(value.key(), URL.matcher(value.text()).replaceAll("$1$2")));
    }
    return all.build();
  }

  private static boolean hasNvidiaCard() {
    try (Stream<Path> devices = Files.list(Path.of("/sys/bus/pci/devices"))) {
      for (Path device : devices.toList()) {
        // PCI class 03 is a display controller. Some boards also have bridges by NVIDIA.
        if (Files.readString(device.resolve("vendor")).startsWith(NVIDIA_VENDOR)
            && Files.readString(device.resolve("class")).startsWith("0x03")) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      // Only Linux lists its devices there.
      return false;
    }
  }
}
