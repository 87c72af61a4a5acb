// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.serve;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.LocalMesh;
import io.rhizome.it.PortPlan;
import io.rhizome.it.bench.LoopbackServer;
import io.rhizome.it.bench.MeshRow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.awaitility.Awaitility;

/** A node with default settings, and its rival scripts. Models and scripts start on first use. */
final class RaceMesh implements MeshRow.Workload {
  private static final String PYTHON = "RHIZOME_RACE_PYTHON";

  /** Names a folder that keeps the scripts' files and the node's converted models between runs. */
  private static final String CACHE = "RHIZOME_RACE_CACHE";

  private static final String SCRIPTS = "integration-tests/benchmarks/src/main/scripts/race";
  private static final String STORED_MESH = "mesh.tar";
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(30);

  private final LocalMesh mesh;
  private final Path files;
  private final String python = pathIn(PYTHON).orElseThrow().toString();
  private final Map<String, LoopbackServer> scripts = new HashMap<>();
  private final Set<RaceModel> settled = EnumSet.noneOf(RaceModel.class);
  private boolean hasNewModels;

  private RaceMesh(LocalMesh mesh, Optional<Path> cache, boolean keepsModels)
      throws IOException, InterruptedException {
    this.mesh = mesh;
    files = cache.orElse(mesh.directory()).resolve("files");
    if (!Files.exists(files)) {
      Path partial = Files.createDirectories(files.resolveSibling("files.partial"));
      run(List.of(python, script("prepare.py"), partial.toString()));
      Files.move(partial, files);
    }
    cache
        .filter(folder -> keepsModels)
        .ifPresent(folder -> mesh.<AutoCloseable>own(() -> store(folder)));
    mesh.startAll();
  }

  /** Returns what this machine lacks for the race. */
  static Optional<String> missing() {
    return pathIn(PYTHON).filter(Files::isExecutable).isPresent()
        ? Optional.empty()
        : Optional.of(
            "set " + PYTHON + " to the path of a Python with " + SCRIPTS + "/requirements.txt");
  }

  /** Starts the node. With {@code keepsModels}, it has the models of earlier runs. */
  static RaceMesh start(Checkout checkout, boolean keepsModels)
      throws IOException, InterruptedException {
    Optional<Path> cache = pathIn(CACHE);
    Optional<Path> stored =
        cache
            .map(folder -> folder.resolve(STORED_MESH))
            .filter(file -> keepsModels && Files.exists(file));
    PortPlan ports = PortPlan.free(1, new Random());
    LocalMesh mesh =
        stored.isPresent()
            ? LocalMesh.unpack(checkout, stored.get(), 1, ports)
            : LocalMesh.createWith(checkout, checkout.launcher(), 1, ports);
    return mesh.setUp(() -> new RaceMesh(mesh, cache, keepsModels));
  }

  /** Returns the folder that {@code prepare.py} has filled. */
  Path files() {
    return files;
  }

  /** Gives the node a model unless it has it, and returns the node's HTTP port. */
  int nodePort(RaceModel model) throws IOException, InterruptedException {
    Path mark = markOf(model);
    if (!Files.exists(mark)) {
      List<String> words = new ArrayList<>(List.of(mesh.checkout().launcher().toString(), "model"));
      words.addAll(model.command(files));
      words.addAll(List.of("--name", model.modelName(), "--python", python));
      words.addAll(List.of("--node", mesh.node(1).address()));
      words.addAll(List.of("--operator-key", mesh.operatorKey().toString()));
      Command pushed = run(words);
      System.out.print((pushed.err() + pushed.out()).indent(2));
      Files.createFile(mark);
      hasNewModels = true;
    }
    return mesh.node(1).httpPort();
  }

  private Path markOf(RaceModel model) {
    return mesh.directory().resolve(model.modelName() + ".pushed");
  }

  /** Waits until the node has loaded all its models, and has chosen a runtime for each. */
  void awaitRuntimes() {
    for (RaceModel model : RaceModel.values()) {
      if (Files.exists(markOf(model)) && settled.add(model)) {
        Awaitility.await("the choice of a runtime for " + model.modelName())
            .atMost(COMMAND_LIMIT)
            .until(
                () -> mesh.tryToOperate(1, "model", "show", model.modelName()).out(),
                shown -> shown.contains(" ready") && !shown.contains("is being tried"));
      }
    }
  }

  /** Starts the script with a runtime unless it runs, and returns its port. */
  int scriptPort(String runtime) throws IOException {
    LoopbackServer server = scripts.get(runtime);
    if (server == null) {
      server =
          mesh.own(
              new LoopbackServer(List.of(python, script("server.py"), runtime, files.toString())));
      scripts.put(runtime, server);
    }
    return server.port();
  }

  @Override
  public LocalMesh mesh() {
    return mesh;
  }

  /** Stores the stopped mesh for the next run. */
  private void store(Path cache) throws IOException, InterruptedException {
    if (hasNewModels) {
      Path partial = cache.resolve(STORED_MESH + ".partial");
      run(List.of("tar", "-cf", partial.toString(), "."));
      Files.move(partial, cache.resolve(STORED_MESH), StandardCopyOption.ATOMIC_MOVE);
    }
  }

  private Command run(List<String> words) throws IOException, InterruptedException {
    return Command.run(mesh.directory(), COMMAND_LIMIT, words).orThrow();
  }

  private String script(String name) {
    return mesh.checkout().root().resolve(SCRIPTS).resolve(name).toString();
  }

  private static Optional<Path> pathIn(String variable) {
    return Optional.ofNullable(System.getenv(variable))
        .filter(value -> !value.isEmpty())
        .map(value -> Path.of(value).toAbsolutePath());
  }
}
