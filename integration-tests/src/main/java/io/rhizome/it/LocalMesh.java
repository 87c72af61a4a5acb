// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import io.rhizome.it.wan.NodeUplinks;
import io.rhizome.it.wan.WanLink;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RealMesh} on loopback, without TLS or API keys at its public ports.
 *
 * <p>Nodes are numbered from 1, like their names. Not thread-safe, but the clients from {@link
 * #client} are.
 */
public final class LocalMesh extends RealMesh {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(2);
  private static final Duration STOP_LIMIT = Duration.ofSeconds(20);

  private final Path launcher;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final List<PublicPortClient> clients = new ArrayList<>();

  private final PortPlan ports;
  private boolean quickJit;
  private @Nullable NodeUplinks uplinks;

  private LocalMesh(Checkout checkout, Path launcher, PortPlan ports) throws IOException {
    super(checkout);
    this.ports = ports;
    this.launcher = launcher;
  }

  /** Creates a mesh on free ports, as {@link #create(Checkout, int, List, PortPlan)} does. */
  public static LocalMesh create(Checkout checkout, int nodes, String... sites)
      throws IOException, InterruptedException {
    return create(checkout, nodes, List.of(sites), PortPlan.free(nodes, new Random()));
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
    return mesh.setUp(() -> {
      Directories.unpack(archive, mesh.directory());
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
    });
  }

  private interface CommandLine {
    Command run(String... arguments) throws IOException, InterruptedException;
  }

  /** Runs {@code init} and returns this mesh. Closes the mesh if that fails. */
  private LocalMesh init(int count, List<String> options, CommandLine commandLine)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("mesh", "init", "--nodes", String.valueOf(count)));
    words.addAll(options);
    words.addAll(List.of("--api-port", String.valueOf(ports.api())));
    words.addAll(List.of("--http-port", String.valueOf(ports.http())));
    words.addAll(List.of("--mesh-port", String.valueOf(ports.mesh())));
    words.addAll(List.of("--port-step", String.valueOf(ports.step())));
    words.add(directory().toString());
    return setUp(() -> {
      commandLine.run(words.toArray(String[]::new)).orThrow();
      for (int i = 1; i <= count; i++) {
        addNode();
      }
      return this;
    });
  }

  private NodeProcess addNode() {
    int i = nodes.size() + 1;
    NodeProcess node =
        new NodeProcess(launcher, directory().resolve("node-" + i), ports.api(i), ports.http(i));
    if (quickJit) {
      node.useQuickJit();
    }
    nodes.add(node);
    clients.add(new PublicPortClient(ports.api(i)));
    return node;
  }

  /** Starts an additional node that joins with the token, on the plan's next ports. */
  public NodeProcess join(String token, String... options) throws IOException {
    return join(launcher, token, options);
  }

  /** Starts such a node with the program of any release. */
  public NodeProcess join(Path program, String token, String... options) throws IOException {
    NodeProcess node = addNode();
    node.useLauncher(program);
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

  /** Starts a stopped node again, waits until it is ready, and gives it a fresh client. */
  public Duration restart(int i) throws IOException, InterruptedException {
    node(i).start();
    Duration took = node(i).awaitReady(READY_LIMIT);
    clients.set(i - 1, new PublicPortClient(node(i).apiPort())).close();
    return took;
  }

  /** Puts each node behind an uplink of its own, from its next start. Needs the test bed. */
  public NodeUplinks addUplinks(WanLink link) throws IOException, InterruptedException {
    uplinks = own(NodeUplinks.open(this, ports, link));
    return uplinks;
  }

  /** Returns the result of {@link #addUplinks}. */
  public NodeUplinks uplinks() {
    return Objects.requireNonNull(uplinks, "this mesh has no network namespaces");
  }

  public PortPlan ports() {
    return ports;
  }

  @Override
  public List<NodeProcess> processes() {
    return nodes();
  }

  @Override
  protected List<PublicPortClient> clientsToAsk() {
    return clients;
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
    return Command.run(directory(), COMMAND_LIMIT, words);
  }

  /** Runs {@code rhizome} in this JVM, without checking the exit status. */
  public Command command(String... arguments) throws InterruptedException {
    return InProcessCli.get().run(COMMAND_LIMIT, List.of(arguments));
  }

  /** Runs {@code rhizome} against node i with no key, without checking the exit status. */
  public Command ask(int i, String... arguments) throws IOException, InterruptedException {
    return command(asking(i, arguments).toArray(String[]::new));
  }

  /** Like {@link #operate}, but runs the launcher in a separate process, as a user does. */
  public Command operateInOwnProcess(int i, String... arguments)
      throws IOException, InterruptedException {
    return rhizome(operating(i, arguments).toArray(String[]::new)).orThrow();
  }

  @Override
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

  /** Waits until every node knows that node i serves the model. */
  public void awaitHolder(String model, int i) {
    MeshConvergence.awaitHolder(clients, model, client(i));
  }

  /** Lets the nodes end gracefully if they can. */
  @Override
  protected void stopNodes() throws InterruptedException {
    clients.forEach(PublicPortClient::close);
    List<NodeProcess> running = nodes.stream().filter(NodeProcess::isAlive).toList();
    running.forEach(NodeProcess::terminate);
    for (NodeProcess node : running) {
      node.awaitExit(STOP_LIMIT);
    }
  }
}
