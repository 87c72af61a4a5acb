// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.ConfigReport;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.cli.output.Terminal;
import io.rhizome.node.cli.pairing.PairingPrompt;
import io.rhizome.node.daemon.Node;
import io.rhizome.node.daemon.migration.PlainUpSettings;
import io.rhizome.node.engines.EngineStatus;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.RecoveryCode;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.discovery.OwnAddress;
import io.rhizome.node.mesh.discovery.SystemInterfaces;
import io.rhizome.node.observability.telemetry.LogFormat;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.FileTrees;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** The steps that {@code rhizome up} adds if it has no settings and runs the {@link UserMesh}. */
public record FirstRun(UserMesh mesh, PrintWriter out) {
  static final String SEARCH_PORTS = "engineSearch.ports";
  private static final String MESH_BIND = "0.0.0.0";

  /** Founds the mesh if it is absent, and returns its node's settings. */
  ConfigReport prepare(Map<String, String> environment, SortedMap<String, String> flags)
      throws IOException {
    foundIfAbsent(flags);
    Path file = mesh.settings();
    Path source = ConfigFile.existing(KeptFiles.restoreIfDamaged(file));
    out.println("starting the node of " + file);
    return ConfigReport.readCopy(
        source, file, PlainUpSettings.migrate(source, file, environment), flags);
  }

  void foundIfAbsent(Map<String, String> flags) throws IOException {
    if (!Files.exists(mesh.directory())) {
      // Without a terminal, the output may be a log, which must not hold the code.
      List<RecoveryCode> codes = Terminal.isAttached() ? List.of(RecoveryCode.create()) : List.of();
      found(flags, codes.stream().map(RecoveryCode::operator).toList());
      out.println("founded a mesh of one node in " + mesh.directory());
      codes.forEach(code -> code.lines().forEach(out::println));
    }
  }

  /** Writes the files under another name first, so that a crash leaves no half of a mesh. */
  private void found(Map<String, String> flags, List<Roster.Entry> furtherOperators)
      throws IOException {
    Path parent = Files.createDirectories(mesh.directory().resolveSibling(""));
    UserMesh draft = new UserMesh(Files.createTempDirectory(parent, "founding"));
    try {
      String given = flags.getOrDefault("node.name", "");
      String name = given.isEmpty() ? MachineName.ofThisHost() : MachineName.of(given);
      NodeYaml.Ports ports = FreePorts.choose(flags, FreePorts.USUAL);
      NewMeshFiles files =
          NewMeshFiles.onLoopback(
              draft.directory(),
              1,
              List.of(),
              new NewMeshFiles.Ports(ports.api(), ports.http(), ports.mesh(), FreePorts.STEP));
      files.write(index -> name, furtherOperators);
      files.addDefaultPlacement();
      var _ = MeshAuthority.create(draft.directory(), scope(flags));
      DurableFiles.replacePrivate(
          draft.settings(),
          new NodeYaml(
                  name,
                  "../roster.yaml",
                  "../mesh.key",
                  MESH_BIND,
                  NodeYaml.PAIRED,
                  "",
                  ports,
                  List.of(),
                  true)
              .text());
      DirectoryEntries.move(draft.directory(), mesh.directory(), StandardCopyOption.ATOMIC_MOVE);
    } finally {
      FileTrees.delete(draft.directory());
    }
  }

  /** Lets the CA sign for the hosts that the node advertises now, also if they are public. */
  private static NameScope scope(Map<String, String> flags) {
    NameScope scope = NameScope.of(List.of());
    for (String port : List.of("mesh", "api")) {
      String variable = "RHIZOME_" + port.toUpperCase(Locale.ROOT) + "_ADVERTISE";
      String given = flags.getOrDefault(port + ".advertise", System.getenv(variable));
      try {
        if (given != null && !given.isEmpty()) {
          scope = scope.withIfPossible(NodeConfig.Listen.parseAdvertised(given, 1).host());
        }
      } catch (IllegalArgumentException e) {
        throw new ConfigException("'%s.advertise': %s".formatted(port, e.getMessage()), e);
      }
    }
    try (OwnAddress machine =
        new OwnAddress(new SystemInterfaces(), false, List.of(), NodeRuntime.system())) {
      return scope.withIfPossible(machine.host());
    }
  }

  /** Returns the settings that the node would get if the mesh were founded now. Writes nothing. */
  public static ConfigReport preview(UserMesh mesh, Map<String, String> environment)
      throws IOException {
    return preview(mesh, environment, FreePorts.USUAL);
  }

  static ConfigReport preview(UserMesh mesh, Map<String, String> environment, NodeYaml.Ports usual)
      throws IOException {
    NodeYaml.Ports ports = FreePorts.choose(Map.of(), usual);
    // The chosen ports are passed as variables, unless the user has set those.
    Map<String, String> variables = new TreeMap<>(environment);
    variables.putIfAbsent("RHIZOME_API_PORT", String.valueOf(ports.api()));
    variables.putIfAbsent("RHIZOME_HTTP_PORT", String.valueOf(ports.http()));
    variables.putIfAbsent("RHIZOME_MESH_PORT", String.valueOf(ports.mesh()));
    variables.putIfAbsent("RHIZOME_MESH_BIND", MESH_BIND);
    variables.putIfAbsent("RHIZOME_API_BIND", NodeYaml.PAIRED);
    variables.putIfAbsent("RHIZOME_HTTP_BIND", NodeYaml.PAIRED);
    variables.putIfAbsent("RHIZOME_ENGINE_SEARCH_PORTS", NodeYaml.ENGINE_PORTS);
    return ConfigReport.withoutFile(mesh.settings().resolveSibling(""), variables);
  }

  /** Keeps log lines away from the codes that a person reads, unless that person wants them. */
  void quietLog() {
    if (Terminal.showsErrors() && System.getenv("RHIZOME_LOG") == null) {
      LogFormat.showOnlyErrors();
      out.println("read its log with: rhizome node logs " + mesh.settings().resolveSibling(""));
    }
  }

  /** Lets later commands find the started node, and prints the next steps. */
  void welcome(Node node, NodeConfig config) throws IOException {
    mesh.announce(node.apiAddress(), config.data());
    printEngines(node.engines(), config.engineSearch());
    NodeConfig.Http http = config.http();
    String url =
        (http.plaintext() || http.trustsLoopback() ? "http://" : "https://")
            + (http.onLoopback() || http.trustsLoopback()
                ? node.httpEndpoint()
                : new Endpoint(node.apiEndpoint().host(), node.httpEndpoint().port()));
    out.println("programs on this machine use: OPENAI_BASE_URL=" + url + "/v1");
    out.println("console: " + url);
    if (!Files.exists(mesh.operatorKey())) {
      out.println("see the mesh with: rhizome status");
      return;
    }
    out.println("your commands on this machine find the node and its key, " + mesh.operatorKey());
    out.println("to sign in to the console, run: rhizome console");
    PairingPrompt.start(node.apiAddress(), mesh.operatorKey(), out);
  }

  private void printEngines(List<EngineStatus> engines, NodeConfig.EngineSearch search) {
    for (EngineStatus engine : engines) {
      out.println("offering the engine at " + engine.url());
      int models = engine.models().size();
      if (!engine.kind().isEmpty()) {
        out.println(
            "  %s, with %d model%s".formatted(engine.kind(), models, models == 1 ? "" : "s"));
      }
    }
    if (engines.isEmpty() && !search.ports().isEmpty()) {
      out.println(
          "found no engine on this machine; "
              + (search.repeat()
                  ? "start one, such as Ollama, and the node offers it within seconds"
                  : "attach one with: rhizome engine add URL"));
    }
  }
}
