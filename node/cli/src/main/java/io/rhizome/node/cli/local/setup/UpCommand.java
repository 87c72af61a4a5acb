// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.cli.local.checks.Checkup;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.cli.output.ExitStatus;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.daemon.support.OwnProcess;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome up}: runs a node in this process until a signal stops it. */
@Command(
    name = "up",
    description = {
      "Run a node in the foreground until SIGTERM or Ctrl-C.",
      "Without DIR and without a rhizome.yaml here, run this machine's node, and offer its engines. If it has none, found a mesh in your data directory."
    })
public final class UpCommand implements Callable<Integer> {
  private static final Logger log = LoggerFactory.getLogger(UpCommand.class);

  private static final int MAX_PORT = 65535;

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "The directory of rhizome.yaml (default: the current directory).")
  @Nullable Path dir;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "The configuration file, instead of DIR.")
  @Nullable Path config;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "Override any key of the file, as in --set mesh.port=7710.")
  Map<String, String> set = new TreeMap<>();

  @Option(names = "--name", paramLabel = "NAME", description = "Same as --set node.name=NAME.")
  @Nullable String name;

  @Option(names = "--api-port", paramLabel = "PORT", description = "Same as --set api.port=PORT.")
  @Nullable String apiPort;

  @Option(names = "--mesh-port", paramLabel = "PORT", description = "Same as --set mesh.port=PORT.")
  @Nullable String meshPort;

  @Option(
      names = "--seeds",
      paramLabel = "HOST:PORT,...",
      description = "Same as --set seeds=HOST:PORT,...")
  @Nullable String seeds;

  @Option(
      names = "--engine-ports",
      split = ",",
      paramLabel = "PORT",
      description =
          "Same as --set engineSearch.ports=PORT,... (default without DIR: "
              + NodeYaml.ENGINE_PORTS
              + ").")
  List<Integer> enginePorts = new ArrayList<>();

  @Option(names = "--no-engine-search", description = "Do not look for engines on this machine.")
  boolean noEngineSearch;

  @Option(
      names = "--plugin",
      paramLabel = "JAR",
      description =
          "A jar with your own routers and placement rules. Replaces the setting plugins.")
  List<Path> plugins = List.of();

  @Option(
      names = "--service",
      description =
          "Run this machine's node as your systemd service, now and after every boot. Needs no root.")
  boolean service;

  @Option(
      names = "--new-mesh",
      description =
          "Found a mesh in your data directory, although this machine has a node elsewhere.")
  boolean newMesh;

  @Override
  public Integer call() throws Exception {
    if (dir == null
        && config == null
        && !Files.exists(Path.of(NodeConfig.FILE), LinkOption.NOFOLLOW_LINKS)) {
      return runThisMachine();
    }
    if (service || newMesh) {
      throw new ConfigException(
          "%s is for the node in your data directory, not for %s; give no DIR, and leave a directory that has a rhizome.yaml"
              .formatted(service ? "--service" : "--new-mesh", file()));
    }
    return runFile(file());
  }

  private int runFile(Path file) throws Exception {
    Path source = ConfigFile.existing(KeptFiles.restoreIfDamaged(file));
    spec.commandLine().getOut().println("starting the node of " + file);
    ConfigReport report = ConfigReport.readCopy(source, file, System.getenv(), flags());
    return run(file, report, flags(), spec.commandLine().getOut());
  }

  /** Runs the node that this machine has, and founds a mesh only if it has none. */
  private int runThisMachine() throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    FirstRun first = new FirstRun(UserMesh.ofThisUser(), out);
    SortedMap<String, String> flags = flags();
    Optional<Path> joined = Optional.empty();
    if (!Files.exists(first.mesh().directory())) {
      joined = newMesh ? Optional.empty() : OtherNodes.ofThisUser().joined();
      if (joined.isEmpty()) {
        requireFoundingMeant(flags);
      }
    }
    joined.ifPresent(file ->
        out.println("this machine has joined a mesh; `rhizome up --new-mesh` would found another"));
    if (!service) {
      return joined.isPresent() ? runFile(joined.get()) : run(first, flags);
    }
    OwnerService owner = OwnerService.ofThisUser();
    owner.requireAvailable();
    if (joined.isEmpty()) {
      first.foundIfAbsent(flags);
    } else {
      // The service has another working directory, so it may not find this node otherwise.
      OtherNodes.ofThisUser().remember(joined.get().resolveSibling(""));
    }
    owner.start(joined.orElse(first.mesh().settings()), flags, out);
    return 0;
  }

  private void requireFoundingMeant(Map<String, String> flags) {
    if (flags.containsKey("seeds")) {
      throw new ConfigException(
          "there is no rhizome.yaml here, and seeds alone enroll no node; join their mesh with: `rhizome join TOKEN DIR`");
    }
    if (!newMesh) {
      OtherNodes.ofThisUser().requireNone();
    }
  }

  /** Runs the node of the user's mesh, until a signal ends the process. */
  static int run(FirstRun first, SortedMap<String, String> flags) throws Exception {
    ConfigReport report = first.prepare(System.getenv(), flags);
    Loader loader = Loader.of(report.read().data(), null, flags);
    if (loader.isDue()) {
      return loader.run();
    }
    OwnProcess process = claimProcess(report, loader, first.mesh().settings(), flags);
    if (process.log() != null) {
      first.quietLog();
    }
    return serve(
        report.config(),
        process,
        loader,
        first.out(),
        node -> {
          KeptFiles.keep(first.mesh().settings(), report.config());
          first.welcome(node, report.config());
        });
  }

  /** Runs the node whose settings were read from that file, until a signal ends the process. */
  static int run(Path file, ConfigReport report, Map<String, String> flags, PrintWriter out)
      throws Exception {
    // The loader runs first, because the settings may have keys of a later release.
    Loader loader = Loader.of(report.read().data(), file, flags);
    if (loader.isDue()) {
      return loader.run();
    }
    OwnProcess process = claimProcess(report, loader, file, flags);
    return serve(
        report.config(), process, loader, out, node -> KeptFiles.keep(file, report.config()));
  }

  /** Gives the node this process's log, which begins with the warnings about its settings. */
  private static OwnProcess claimProcess(
      ConfigReport report, Loader loader, Path settings, Map<String, String> flags)
      throws IOException {
    loader.requireReadableData();
    NodeLog kept = ProcessLog.begin(report.read().data());
    report.warnings().forEach(log::warn);
    return new OwnProcess(
        kept,
        () -> Checkup.ofThisProcess(report),
        loader.program(),
        () -> loader.prepareRestart(settings, flags));
  }

  /** The work of a command between its node's warm-up and the ready line. */
  @FunctionalInterface
  private interface LastStep {
    void run(Node node) throws IOException;
  }

  private static int serve(
      NodeConfig config, OwnProcess process, Loader loader, PrintWriter out, LastStep lastStep)
      throws Exception {
    NodeStop stop = new NodeStop();
    Node node;
    try {
      node = Node.open(config, process, stop::addHook);
      // Requests may arrive during the warm-up, so the heap may grow from here on.
      node.reclaimMemoryWhenQuiet();
      stop.onOpened(node);
      if (!node.finishStart()) {
        return 0;
      }
      lastStep.run(node);
    } catch (Throwable e) {
      // The stop would end the process with the status of success.
      stop.removeHook();
      throw e;
    }
    out.println(readyLine(node));
    // The node runs on its own threads. Block until a signal ends the process, a GPU is lost, or
    // another release must start.
    CompletableFuture<Integer> restart = node.restart().toCompletableFuture();
    Object cause = CompletableFuture.anyOf(node.gpuLoss().toCompletableFuture(), restart).get();
    if (!restart.isDone()) {
      log.error("stopping, because the GPU is unusable until the node is started again: {}", cause);
      return ExitStatus.FAILED;
    }
    stop.stopForRestart();
    return stop.removeHook() ? loader.startAgain(restart.get()) : 0;
  }

  private Path file() {
    if (config != null && dir != null) {
      throw new ConfigException("give a directory or --config FILE, not both");
    }
    return config != null ? config : (dir != null ? dir : Path.of("")).resolve(NodeConfig.FILE);
  }

  private SortedMap<String, String> flags() {
    SortedMap<String, String> flags = new TreeMap<>(set);
    put(flags, "node.name", name);
    put(flags, "api.port", apiPort);
    put(flags, "mesh.port", meshPort);
    put(flags, "seeds", seeds);
    for (int port : enginePorts) {
      if (port < 1 || port > MAX_PORT) {
        throw new ConfigException("--engine-ports takes ports from 1 to 65535, not " + port);
      }
    }
    if (noEngineSearch || !enginePorts.isEmpty()) {
      flags.put(
          FirstRun.SEARCH_PORTS,
          noEngineSearch
              ? ""
              : enginePorts.stream().map(String::valueOf).collect(Collectors.joining(",")));
    }
    if (!plugins.isEmpty()) {
      flags.put(
          "plugins",
          plugins.stream()
              .map(jar -> jar.toAbsolutePath().toString())
              .collect(Collectors.joining(",")));
    }
    return flags;
  }

  private static void put(SortedMap<String, String> flags, String key, @Nullable String value) {
    if (value != null) {
      flags.put(key, value);
    }
  }

  private static String readyLine(Node node) {
    // The process may be much older than this Java, because a restart replaces it in place.
    double seconds = ManagementFactory.getRuntimeMXBean().getUptime() / 1000.0;
    return String.format(
        Locale.ROOT,
        "ready: node %s (%s) api %s http %s mesh %s after %.2f s",
        node.name(),
        node.nodeId().shortName(),
        node.apiAddress(),
        node.httpEndpoint(),
        node.meshEndpoint(),
        seconds);
  }
}
