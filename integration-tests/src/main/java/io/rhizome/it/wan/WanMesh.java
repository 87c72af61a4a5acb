// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.wan;

import io.rhizome.it.Checkout;
import io.rhizome.it.Command;
import io.rhizome.it.InProcessCli;
import io.rhizome.it.NodeProcess;
import io.rhizome.it.PublicPortClient;
import io.rhizome.it.RealMesh;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RealMesh} on the hosts of a {@link WanBed}, set up as a user would: by {@code rhizome
 * mesh init --hosts} and {@code rhizome join}, with TLS, API keys and the default ports. Closing it
 * kills the nodes.
 *
 * <p>Nodes are numbered from 1, like their names, and have their host's site as {@code site} label.
 * They use only the C1 compiler, because several share few cores.
 */
public final class WanMesh extends RealMesh {
  private static final Duration COMMAND_LIMIT = Duration.ofMinutes(10);

  private final WanBed bed;
  private final List<WanNode> nodes = new CopyOnWriteArrayList<>();
  private @Nullable ApiKeys keys;

  private record ApiKeys(String client, String viewer) {}

  /** Adds sites and hosts to a bed, and returns the hosts of the founders. */
  public interface Layout {
    List<WanHost> addFounders(WanBed bed) throws IOException, InterruptedException;
  }

  private WanMesh(Checkout checkout, WanBed bed) throws IOException {
    super(checkout);
    this.bed = bed;
  }

  /** Creates a mesh on a bed of its own, which closes with it. Does not start it. */
  public static WanMesh create(Checkout checkout, Layout layout)
      throws IOException, InterruptedException {
    return create(checkout, layout, WanMesh::runInBuild);
  }

  /**
   * Creates a mesh that another release founds, so that its nodes can run in it. The nodes run the
   * build, until they are given that launcher.
   */
  public static WanMesh createWith(Checkout checkout, Path launcher, Layout layout)
      throws IOException, InterruptedException {
    return create(
        checkout,
        layout,
        arguments ->
            Command.run(
                checkout.root(),
                COMMAND_LIMIT,
                Stream.concat(Stream.of(launcher.toString()), arguments.stream()).toList()));
  }

  private interface CommandLine {
    Command run(List<String> arguments) throws IOException, InterruptedException;
  }

  private static Command runInBuild(List<String> arguments) throws InterruptedException {
    return InProcessCli.get().run(COMMAND_LIMIT, arguments);
  }

  private static WanMesh create(Checkout checkout, Layout layout, CommandLine commandLine)
      throws IOException, InterruptedException {
    WanBed bed = WanBed.open();
    WanMesh mesh;
    try {
      mesh = create(checkout, layout.addFounders(bed), commandLine);
    } catch (Throwable e) {
      bed.close();
      throw e;
    }
    mesh.own(bed);
    return mesh;
  }

  /** Creates a mesh with a node on each founder, without starting it. The first three are seeds. */
  public static WanMesh create(Checkout checkout, List<WanHost> founders)
      throws IOException, InterruptedException {
    return create(checkout, founders, WanMesh::runInBuild);
  }

  private static WanMesh create(Checkout checkout, List<WanHost> founders, CommandLine commandLine)
      throws IOException, InterruptedException {
    WanMesh mesh = new WanMesh(checkout, founders.get(0).site().bed());
    return mesh.setUp(() -> {
      String hosts = commaList(founders, WanHost::address);
      String sites = commaList(founders, host -> host.site().name());
      List<String> init =
          List.of(
              "mesh",
              "init",
              "--no-default-placement",
              "--hosts",
              hosts,
              "--sites",
              sites,
              mesh.directory().toString());
      commandLine.run(init).orThrow();
      for (WanHost founder : founders) {
        mesh.add(founder);
      }
      return mesh;
    });
  }

  private static String commaList(List<WanHost> hosts, Function<WanHost, String> word) {
    return hosts.stream().map(word).collect(Collectors.joining(","));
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
    Path home = directory().resolve("node-" + (nodes.size() + 1));
    WanNode node = new WanNode(this, host, checkout().launcher(), home);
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
    List<String> words = new ArrayList<>(List.of(checkout().launcher().toString()));
    words.addAll(List.of(arguments));
    return words;
  }

  /** Only running nodes are asked. One that answers knows the API keys. */
  @Override
  protected List<PublicPortClient> clientsToAsk() {
    List<PublicPortClient> clients = new ArrayList<>();
    try {
      for (WanNode node : running()) {
        clients.add(node.client());
      }
      return clients;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while the API keys were created", e);
    }
  }

  @Override
  public Command tryToOperate(int i, String... arguments) throws IOException, InterruptedException {
    return node(i).tryToOperate(arguments);
  }

  @Override
  public List<NodeProcess> processes() {
    return nodes.stream().map(WanNode::process).toList();
  }

  private List<WanNode> running() {
    List<WanNode> running = nodes.stream().filter(node -> node.process().isAlive()).toList();
    if (running.isEmpty()) {
      throw new IllegalStateException("no node is running\n" + logTails());
    }
    return running;
  }

  /** All nodes, in order. */
  public List<WanNode> nodes() {
    return List.copyOf(nodes);
  }

  /** Node i, counted from 1. */
  public WanNode node(int i) {
    return nodes.get(i - 1);
  }

  /** Returns the node on a host such as a1. */
  public WanNode nodeOn(String host) {
    return nodes.stream()
        .filter(node -> node.host().name().equals(host))
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("no node is on host " + host));
  }

  /** The network of the nodes. */
  public WanBed bed() {
    return bed;
  }

  @Override
  protected void stopNodes() {
    nodes.forEach(WanNode::destroy);
  }
}
