// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.doctor;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.management.OperatingSystemMXBean;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.cli.setup.FirstRun;
import io.rhizome.node.cli.setup.MachineSettings;
import io.rhizome.node.cli.setup.OtherNodes;
import io.rhizome.store.DurableFiles;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome doctor}: checks what goes wrong on a new machine. */
@Command(
    name = "doctor",
    description =
        "Check this machine and a node's settings, with a remedy for each fault. Exits 1 if a check fails.")
public final class DoctorCommand implements Callable<Integer> {
  /** Matches a URL, whose user, path or query may hold a secret. Groups its scheme and host. */
  private static final Pattern URL = Pattern.compile("(\\w+://)(?:[^\\s/?#]*@)?([^\\s/?#,]*)\\S*");

  private static final String NVIDIA_VENDOR = "0x10de";

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR|FILE",
      description =
          "A rhizome.yaml, or its directory (default: the node that `rhizome up` would run).")
  @Nullable Path path;

  @Option(
      names = "--report",
      paramLabel = "FILE",
      description = "Also write the results and the settings as JSON, without secrets.")
  @Nullable Path reportFile;

  @Option(names = "--json", description = "Print that report.")
  boolean json;

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<CheckResult> results = new ArrayList<>();
    ConfigReport settings = readSettings(results);
    boolean onlyClient =
        path == null
            && ConnectState.isOnlyClient()
            && !Files.exists(Path.of(NodeConfig.FILE))
            && OtherNodes.ofThisUser().joined().isEmpty();
    results.addAll(onlyClient ? ClientChecks.run() : checkNode(settings));
    List<CheckResult> engines = EngineChecks.run(settings.read(), System.getenv());
    results.addAll(engines);
    MachineChecks machine = new MachineChecks(ProgramAnswer::of);
    results.add(machine.clock(Instant.now().truncatedTo(ChronoUnit.SECONDS)));
    results.add(machine.glibc(System.getProperty("os.name")));
    results.add(
        MachineChecks.memory(
            ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize()));
    results.addAll(GpuChecks.run(settings.read(), machine.gpu(hasNvidiaCard())));
    Path llamaServer = settings.read().executor().llamaServer();
    boolean optional = llamaServer == null && EngineChecks.anyAnswers(engines);
    Stream.of(machine.llamaServer(llamaServer), machine.ffmpeg())
        .map(program -> optional ? MachineChecks.asOptional(program) : program)
        .forEach(results::add);
    ObjectNode report = report(settings, results);
    PrintWriter out = spec.commandLine().getOut();
    if (json) {
      out.println(Json.document(report));
    } else {
      results.forEach(result -> print(result, out));
    }
    if (reportFile != null) {
      DurableFiles.replacePrivate(reportFile, report.toPrettyString() + "\n");
    }
    return results.stream().anyMatch(result -> result.level() == CheckResult.Level.FAILED)
        ? ExitStatus.FAILED
        : 0;
  }

  /** Reads the settings with which the node would start. Adds a warning if they are damaged. */
  private ConfigReport readSettings(List<CheckResult> results) throws IOException {
    Optional<ConfigReport> found =
        MachineSettings.find(
            path,
            file ->
                results.add(
                    CheckResult.warning(
                        "settings",
                        file + " is damaged, so those of the last start are checked",
                        "start the node, which restores the file")));
    return found.isPresent()
        ? found.get()
        : FirstRun.preview(UserMesh.ofThisUser(), System.getenv());
  }

  private static List<CheckResult> checkNode(ConfigReport settings) {
    NodeConfig config = settings.read();
    List<CheckResult> results = new ArrayList<>();
    if (!settings.problems().isEmpty()) {
      // The problems quote what the user wrote, which could be a secret.
      results.add(
          CheckResult.failed(
              "settings",
              settings.problems().size() + " wrong",
              "list them with: rhizome config check DIR"));
    }
    CheckResult write = StorageCheck.write(config.data());
    results.add(write);
    boolean running = false;
    try {
      running = DirectoryLock.isHeld(config.data());
      results.addAll(
          running
              ? List.of(CheckResult.ok("ports", "the node is running"))
              : new NetworkChecks(config).ports());
      results.add(StorageCheck.run(config, System.getenv()));
    } catch (IOException e) {
      // A failed write has the same cause, and the right remedy.
      if (write.level() == CheckResult.Level.OK) {
        results.add(
            CheckResult.failed(
                "storage", "cannot use " + e.getMessage(), "run this command as the node's user"));
      }
    }
    try (PeerChecks peers = new PeerChecks(config, System.getenv())) {
      results.addAll(peers.run(running));
    }
    return results;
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

  private static void print(CheckResult result, PrintWriter out) {
    out.println("%-8s %-13s %s".formatted(result.level(), result.check(), result.summary()));
    if (!result.remedy().isEmpty()) {
      out.println("%-22s remedy: %s".formatted("", result.remedy()));
    }
  }

  /** Leaves out labels, which are free text, and all settings if some were misunderstood. */
  private ObjectNode report(ConfigReport settings, List<CheckResult> results) {
    ObjectNode report = Json.MAPPER.createObjectNode();
    report.put("version", String.join(" ", spec.root().version()));
    Stream.of("os.name", "os.version", "os.arch", "java.version")
        .forEach(property -> report.put(property, System.getProperty(property)));
    ArrayNode checks = report.putArray("checks");
    results.forEach(
        result ->
            checks
                .addObject()
                .put("check", result.check())
                .put("level", result.level().toString())
                .put("summary", result.summary())
                .put("remedy", result.remedy()));
    ObjectNode values = report.putObject("settings");
    if (settings.problems().isEmpty()) {
      settings.values().stream()
          .filter(value -> !value.key().startsWith("labels"))
          .forEach(value -> values.put(value.key(), URL.matcher(value.text()).replaceAll("$1$2")));
    }
    return report;
  }
}
