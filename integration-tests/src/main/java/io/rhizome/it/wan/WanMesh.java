// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.Directories;
import io.rhizome.it.InProcessCli;
import io.rhizome.it.MeshConvergence;
import io.rhizome.it.PublicPortClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A mesh of node processes on the hosts of a {@link WanBed}, set up as a user would: by {@code
 * rhizome mesh init --hosts} and {@code rhizome join}, with TLS, API keys and the default ports.
 * Closing it, or exiting the JVM, kills the nodes and removes their files.
 *
 * <p>Nodes are numbered from 1, like their names, and have their host's site as {@code site} label.
 * They use only the C1 compiler, because several share few cores.
 */
public final class WanMesh implements AutoCloseable {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(10);

  private final Checkout checkout;
  private final Path directory;
  private final List<WanNode> nodes = new CopyOnWriteArrayList<>();
  private final Thread atExit = new Thread(this::destroyAll, "wan-mesh-at-exit");
  private @Nullable ApiKeys keys;

  private record ApiKeys(String client, String viewer) {}

  private WanMesh(Checkout checkout, Path directory) {
    this.checkout = checkout;
    this.directory = directory;
    Runtime.getRuntime().addShutdownHook(atExit);
  }

  /** Creates a mesh with a node on each founder, without starting it. The first three are seeds. */
  public static WanMesh create(Checkout checkout, List<WanHost> founders)
      throws IOException, InterruptedException {
    WanMesh mesh = new WanMesh(checkout, Files.createTempDirectory("rhizome-wan-"));
    try {
      String hosts = commaList(founders, WanHost::address);
      String sites = commaList(founders, host -> host.site().name());
      List<String> init =
          List.of(
              "init",
              "--no-default-placement",
              "--hosts",
              hosts,
              "--sites",
              sites,
              mesh.directory.toString());
      InProcessCli.get().run(COMMAND_LIMIT, init).orThrow();
      for (WanHost founder : founders) {
        mesh.add(founder);
      }
      return mesh;
    } catch (Throwable e) {
      mesh.close();
      throw e;
    }
  }

  private static String commaList(List<WanHost> hosts, Function<WanHost, String> word) {
    return hosts.stream().map(word).collect(Collectors.joining(","));
  }

  /** Starts the nodes that are not running, with further arguments of {@code up}, and waits. */
  public void startAll(String... arguments) throws IOException, InterruptedException {
    for (WanNode node : nodes) {
      if (!node.process().isAlive()) {
        node.process().start(arguments);
      }
    }
    for (WanNode node : nodes) {
      node.awaitReady();
    }
  }

  /**
   * Lets a new node join with a token for its site, and waits until it is ready.
   *
   * @param options further options of {@code rhizome join}
   */
  public WanNode join(WanHost host, String... options) throws IOException, InterruptedException {
    String token = token("--label", "site=" + host.site().name());
    WanNode node = add(host);
    node.process().join(token, options);
    node.awaitReady();
    return node;
  }

  /** Adds a node whose directory does not exist yet, for a test that makes it join by itself. */
  public synchronized WanNode add(WanHost host) throws IOException {
    Path home = directory.resolve("node-" + (nodes.size() + 1));
    WanNode node = new WanNode(this, host, checkout.launcher(), home);
    nodes.add(node);
    return node;
  }

  /** Creates a join token through the first running node. */
  public String token(String... options) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(List.of("token", "create"));
    words.addAll(List.of(options));
    return running().get(0).operate(words.toArray(String[]::new)).out().trim();
  }

  /** Returns an API key for inference. The first call creates it, and needs a quorum. */
  public String clientKey() throws IOException, InterruptedException {
    return keys().client();
  }

  /** Returns an API key for status calls and metrics. See {@link #clientKey}. */
  public String viewerKey() throws IOException, InterruptedException {
    return keys().viewer();
  }

  private synchronized ApiKeys keys() throws IOException, InterruptedException {
    if (keys == null) {
      // The viewer key comes last, so a node that answers status calls knows both.
      keys = new ApiKeys(createKey("client"), createKey("viewer"));
    }
    return keys;
  }

  private String createKey(String role) throws IOException, InterruptedException {
    return running()
        .get(0)
        .tryToOperateInProcess("key", "create", "wan-" + role, "--role", role)
        .orThrow()
        .out()
        .trim();
  }

  /** Runs {@code rhizome} on any host with no key, without checking the exit status. */
  public Command rhizome(WanHost host, String... arguments)
      throws IOException, InterruptedException {
    return host.run(COMMAND_LIMIT, commandLine(arguments));
  }

  /** Returns the words that run {@code rhizome}, for {@link WanHost#start}. */
  public List<String> commandLine(String... arguments) {
    List<String> words = new ArrayList<>(List.of(checkout.launcher().toString()));
    words.addAll(List.of(arguments));
    return words;
  }

  /** Waits until the running nodes consider each other usable, and know the API keys. */
  public void awaitMembers() throws IOException, InterruptedException {
    MeshConvergence.awaitMembers(runningClients());
  }

  /** Waits until each running node knows of exactly {@code holders} nodes that serve the model. */
  public void awaitHolders(String model, int holders) throws IOException, InterruptedException {
    MeshConvergence.awaitHolders(runningClients(), model, holders);
  }

  private List<PublicPortClient> runningClients() throws IOException, InterruptedException {
    List<PublicPortClient> clients = new ArrayList<>();
    for (WanNode node : running()) {
      clients.add(node.client());
    }
    return clients;
  }

  private List<WanNode> running() {
    List<WanNode> running = nodes.stream().filter(node -> node.process().isAlive()).toList();
    if (running.isEmpty()) {
      throw new IllegalStateException("no node is running\n" + logTails());
    }
    return running;
  }

  Checkout checkout() {
    return checkout;
  }

  /** All nodes, in order. */
  public List<WanNode> nodes() {
    return List.copyOf(nodes);
  }

  /** Node i, counted from 1. */
  public WanNode node(int i) {
    return nodes.get(i - 1);
  }

  /** The directory that holds {@code ca.pem}, the keys and the nodes' own directories. */
  public Path directory() {
    return directory;
  }

  /** The key that admin calls of this mesh are signed with. */
  public Path operatorKey() {
    return directory.resolve("operator.key");
  }

  /** Returns the last log lines of all nodes, for failure reports. */
  public String logTails() {
    return nodes.stream().map(node -> node.process().logTail()).collect(Collectors.joining("\n"));
  }

  @Override
  public void close() {
    Runtime.getRuntime().removeShutdownHook(atExit);
    destroyAll();
  }

  private void destroyAll() {
    nodes.forEach(WanNode::destroy);
    Directories.delete(directory);
  }
}
