// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A mesh of node processes on loopback, created by {@code rhizome mesh init} in a temporary
 * directory. Closing it, or exiting the JVM, removes all processes and files.
 *
 * <p>Nodes are numbered from 1, like their names. Not thread-safe, but the clients from {@link
 * #client} are.
 */
public final class LocalMesh implements AutoCloseable {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(2);
  private static final Duration READY_LIMIT = Duration.ofMinutes(3);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);

  private final Checkout checkout;
  private final Path launcher;
  private final Path directory;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final List<PublicPortClient> clients = new ArrayList<>();
  private final Thread atExit = new Thread(this::destroyAll, "local-mesh-at-exit");

  private final PortPlan ports;
  private boolean quickJit;

  private LocalMesh(Checkout checkout, Path launcher, PortPlan ports) throws IOException {
    this.ports = ports;
    this.checkout = checkout;
    this.launcher = launcher;
    this.directory = Files.createTempDirectory("rhizome-mesh-");
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /**
   * Creates a mesh without starting it. It lacks the default Placement, so that models stay where a
   * test puts them.
   *
   * @param sites the site names, assigned to nodes round-robin; may be empty
   */
  public static LocalMesh create(Checkout checkout, int nodes, List<String> sites, PortPlan ports)
      throws IOException, InterruptedException {
    List<String> options = new ArrayList<>(List.of("--no-default-placement"));
    if (!sites.isEmpty()) {
      options.addAll(List.of("--sites", String.join(",", sites)));
    }
    LocalMesh mesh = new LocalMesh(checkout, checkout.launcher(), ports);
    return mesh.init(nodes, options, mesh::command);
  }

  /**
   * Creates a mesh with the launcher of another installation, without starting it. That launcher
   * also runs the nodes, {@link #rhizome} and {@link #operateInOwnProcess}.
   *
   * @param options further options of {@code init}
   */
  public static LocalMesh createWith(
      Checkout checkout, Path launcher, int nodes, PortPlan ports, String... options)
      throws IOException, InterruptedException {
    LocalMesh mesh = new LocalMesh(checkout, launcher, ports);
    return mesh.init(nodes, List.of(options), mesh::rhizome);
  }

  /**
   * Restores a stored mesh without starting it.
   *
   * @param archive a compressed tar file of {@link #directory}
   * @param nodes the number of nodes in the archive, starting at {@code node-1}
   */
  public static LocalMesh unpack(Checkout checkout, Path archive, int nodes, PortPlan ports)
      throws IOException, InterruptedException {
    LocalMesh mesh = new LocalMesh(checkout, checkout.launcher(), ports);
    try {
      Directories.unpack(archive, mesh.directory);
      List<String> seeds = new ArrayList<>();
      for (int i = 1; i <= nodes; i++) {
        seeds.add("127.0.0.1:" + ports.mesh(i));
      }
      for (int i = 1; i <= nodes; i++) {
        NodeProcess node = mesh.addNode();
        node.setEnvironment("RHIZOME_API_PORT", Integer.toString(ports.api(i)));
        node.setEnvironment("RHIZOME_HTTP_PORT", Integer.toString(ports.http(i)));
        node.setEnvironment("RHIZOME_MESH_PORT", Integer.toString(ports.mesh(i)));
        node.setEnvironment("RHIZOME_SEEDS", String.join(",", seeds));
      }
      return mesh;
    } catch (Throwable e) {
      mesh.close();
      throw e;
    }
  }

  private interface CommandLine {
    Command run(String... arguments) throws IOException, InterruptedException;
  }

  /** Runs {@code init} and returns this mesh. Closes the mesh if that fails. */
  private LocalMesh init(int count, List<String> options, CommandLine commandLine)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("init", "--nodes", String.valueOf(count)));
    words.addAll(options);
    words.addAll(List.of("--api-port", String.valueOf(ports.api())));
    words.addAll(List.of("--http-port", String.valueOf(ports.http())));
    words.addAll(List.of("--mesh-port", String.valueOf(ports.mesh())));
    words.addAll(List.of("--port-step", String.valueOf(ports.step())));
    words.add(directory.toString());
    try {
      commandLine.run(words.toArray(String[]::new)).orThrow();
      for (int i = 1; i <= count; i++) {
        addNode();
      }
      return this;
    } catch (Throwable e) {
      close();
      throw e;
    }
  }

  private NodeProcess addNode() {
    int i = nodes.size() + 1;
    NodeProcess node =
        new NodeProcess(launcher, directory.resolve("node-" + i), ports.api(i), ports.http(i));
    if (quickJit) {
      node.useQuickJit();
    }
    nodes.add(node);
    clients.add(new PublicPortClient(ports.api(i)));
    return node;
  }

  /** Creates a join token through node i. */
  public String token(int i, String... options) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("token", "create"));
    words.addAll(List.of(options));
    return operate(i, words.toArray(String[]::new)).out().trim();
  }

  /** Starts an additional node that joins with the token, on the plan's next ports. */
  public NodeProcess join(String token, String... options) throws IOException {
    NodeProcess node = addNode();
    List<String> words = new ArrayList<>(joinPorts(nodes.size()));
    words.addAll(List.of(options));
    node.join(token, words.toArray(String[]::new));
    return node;
  }

  /** Returns the {@code join} options for the ports of node i. */
  public List<String> joinPorts(int i) {
    return List.of(
        "--api-port",
        Integer.toString(ports.api(i)),
        "--http-port",
        Integer.toString(ports.http(i)),
        "--mesh-port",
        Integer.toString(ports.mesh(i)));
  }

  /**
   * Limits nodes to the C1 compiler from their next start. Meant for short-lived meshes on few
   * cores. Benchmarks of a node's own overhead must not use it.
   */
  public void useQuickJit() {
    quickJit = true;
    nodes.forEach(NodeProcess::useQuickJit);
  }

  /** Starts all nodes and waits until they are ready. */
  public void startAll() throws IOException, InterruptedException {
    for (NodeProcess node : nodes) {
      node.start();
    }
    awaitReady();
  }

  /** Waits until all nodes are ready. They must have been started. */
  public void awaitReady() throws InterruptedException {
    for (NodeProcess node : nodes) {
      node.awaitReady(READY_LIMIT);
    }
  }

  /** Starts a stopped node again, waits until it is ready, and gives it a fresh client. */
  public Duration restart(int i) throws IOException, InterruptedException {
    node(i).start();
    Duration took = node(i).awaitReady(READY_LIMIT);
    clients.set(i - 1, new PublicPortClient(node(i).apiPort())).close();
    return took;
  }

  /** The directory that holds the roster, the keys and the nodes' own directories. */
  public Path directory() {
    return directory;
  }

  /** The key that admin calls of this mesh are signed with. */
  public Path operatorKey() {
    return directory.resolve("operator.key");
  }

  /** All nodes, in order. */
  public List<NodeProcess> nodes() {
    return List.copyOf(nodes);
  }

  /** Node i, counted from 1. */
  public NodeProcess node(int i) {
    return nodes.get(i - 1);
  }

  /** A client of node i, counted from 1. */
  public PublicPortClient client(int i) {
    return clients.get(i - 1);
  }

  /**
   * Runs {@code rhizome} in a separate process, without checking the exit status. Use it for
   * commands that start a node or read its settings, and to test the process itself. {@link
   * #command}, {@link #ask} and {@link #operate} are faster.
   */
  public Command rhizome(String... arguments) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of(launcher.toString()));
    words.addAll(List.of(arguments));
    return Command.run(directory, COMMAND_LIMIT, words);
  }

  /** Runs {@code rhizome} in this JVM, without checking the exit status. */
  public Command command(String... arguments) throws InterruptedException {
    return InProcessCli.get().run(COMMAND_LIMIT, List.of(arguments));
  }

  /** Runs {@code rhizome} against node i with no key, without checking the exit status. */
  public Command ask(int i, String... arguments) throws IOException, InterruptedException {
    return command(asking(i, arguments).toArray(String[]::new));
  }

  /** Runs {@code rhizome} as this mesh's operator against node i; it must succeed. */
  public Command operate(int i, String... arguments) throws IOException, InterruptedException {
    return tryToOperate(i, arguments).orThrow();
  }

  /** Like {@link #operate}, but runs the launcher in a separate process, as a user does. */
  public Command operateInOwnProcess(int i, String... arguments)
      throws IOException, InterruptedException {
    return rhizome(operating(i, arguments).toArray(String[]::new)).orThrow();
  }

  /** Like {@link #operate}, but does not check the exit status. */
  public Command tryToOperate(int i, String... arguments) throws IOException, InterruptedException {
    return command(operating(i, arguments).toArray(String[]::new));
  }

  private List<String> asking(int i, String... arguments) {
    List<String> words = new ArrayList<>(List.of(arguments));
    words.addAll(List.of("--node", node(i).address()));
    return words;
  }

  private List<String> operating(int i, String... arguments) {
    List<String> words = asking(i, arguments);
    words.addAll(List.of("--operator-key", operatorKey().toString()));
    return words;
  }

  /** Starts {@code rhizome} as this mesh's operator against node i, and does not wait for it. */
  public Process startOperating(int i, String... arguments) throws IOException {
    List<String> words = new ArrayList<>(List.of(launcher.toString()));
    words.addAll(operating(i, arguments));
    ProcessBuilder builder = new ProcessBuilder(words).redirectErrorStream(true);
    Command.clearRhizomeEnvironment(builder);
    return builder.start();
  }

  /** Pushes the digits model to node i, which holds and serves it from then on. */
  public void pushDigits(int i) throws IOException, InterruptedException {
    pushDigits(i, checkout.digitsModel(), Digits.MODEL);
  }

  /** Pushes the digits model to node i with preprocessing for images. */
  public void pushImageDigits(int i) throws IOException, InterruptedException {
    pushDigits(i, checkout.digitsModel(), Digits.MODEL, Digits.steps());
  }

  /**
   * Pushes a digits model file to node i under the given name.
   *
   * @param options additional options for {@code model push}
   */
  public void pushDigits(int i, Path file, String name, String... options)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(Digits.pushArguments(file, name));
    words.addAll(List.of(options));
    operate(i, words.toArray(String[]::new));
  }

  /**
   * Pushes a model without a file to node i: x FP32[-1] in, y FP32[-1] out.
   *
   * @param engine {@code echo} or {@code timer}; the model has its name
   * @param parameters {@code key=value} each
   */
  public void pushBuiltIn(int i, String engine, String... parameters)
      throws IOException, InterruptedException {
    pushBuiltInAs(i, engine, engine, parameters);
  }

  /** Like {@link #pushBuiltIn}, with a custom model name. */
  public void pushBuiltInAs(int i, String name, String engine, String... parameters)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("model", "push"));
    words.addAll(List.of("--engine", engine, "--name", name));
    words.addAll(List.of("--input", "x:FP32[-1]", "--output", "y:FP32[-1]"));
    for (String parameter : parameters) {
      words.addAll(List.of("--param", parameter));
    }
    operate(i, words.toArray(String[]::new));
  }

  /** Makes node i fetch and load a model that other nodes hold. */
  public void load(int i, String model) throws IOException, InterruptedException {
    operate(i, "model", "load", model, "--on", node(i).name());
  }

  /** Waits until all nodes consider each other usable. */
  public void awaitMembers() {
    MeshConvergence.awaitMembers(clients);
  }

  /** Waits until every node knows of exactly {@code holders} nodes that serve the model. */
  public void awaitHolders(String model, int holders) {
    MeshConvergence.awaitHolders(clients, model, holders);
  }

  /** Waits until every node knows that node i serves the model. */
  public void awaitHolder(String model, int i) {
    MeshConvergence.awaitHolder(clients, model, client(i));
  }

  /** Returns the last log lines of all nodes, for failure reports. */
  public String logTails() {
    return String.join("\n", nodes.stream().map(NodeProcess::logTail).toList());
  }

  /** Stops all nodes, gracefully if possible, and deletes all files. */
  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    clients.forEach(PublicPortClient::close);
    try {
      List<NodeProcess> running = nodes.stream().filter(NodeProcess::isAlive).toList();
      running.forEach(NodeProcess::terminate);
      for (NodeProcess node : running) {
        node.awaitExit(STOP_LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      destroyAll();
    }
  }

  private void destroyAll() {
    nodes.forEach(NodeProcess::kill);
    Directories.delete(directory);
  }
}
