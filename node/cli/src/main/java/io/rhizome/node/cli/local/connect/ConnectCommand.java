// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.entry.EntryDriver;
import io.rhizome.gossip.Endpoint;
import io.rhizome.mesh.v1.PairingPurpose;
import io.rhizome.node.cli.local.pairing.CodeRedeemer;
import io.rhizome.node.cli.local.pairing.LanSearch;
import io.rhizome.node.cli.local.setup.ClientService;
import io.rhizome.node.cli.local.setup.MachineName;
import io.rhizome.node.cli.options.ApiKeyFile;
import io.rhizome.node.cli.options.ConnectState;
import io.rhizome.node.cli.options.SavedPairing;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.pairing.PairingClient;
import io.rhizome.node.policy.pairing.PairingCode;
import io.rhizome.node.serving.ports.rest.PageRules;
import io.rhizome.store.Digest;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome connect}: runs a local endpoint until a signal stops it. */
@Command(
    name = "connect",
    description = "Run a local endpoint that passes requests to the nearest node that answers.")
public final class ConnectCommand implements Callable<Integer> {
  private static final Duration SEARCH_PAUSE = Duration.ofSeconds(10);
  private static final Duration SEARCH_TIME = Duration.ofSeconds(6);

  @Spec CommandSpec spec = CommandSpec.create();

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "CODE|ADDRESS",
      description =
          "A code from `rhizome pair`; later starts need no argument. Or the public gRPC address of"
              + " any node: HOST[:PORT], or tls://HOST:PORT#ID to accept the node with that id.")
  String address = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "HOST[:PORT]",
      description = "After a code: the machine that made it, if that is on another network.")
  String codeAddress = "";

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:RHIZOME_CA:-}",
      description = "CA certificates for verifying nodes, as PEM (RHIZOME_CA).")
  String ca = "";

  @Option(
      names = "--api-key",
      paramLabel = "KEY",
      defaultValue = "${env:RHIZOME_API_KEY:-}",
      description =
          "The API key that is added to each request (RHIZOME_API_KEY). Visible in the process "
              + "list: prefer the variable or --api-key-file.")
  String apiKey = "";

  @Option(
      names = "--api-key-file",
      paramLabel = "FILE",
      description = "A file that holds the API key, in place of --api-key.")
  @Nullable Path apiKeyFile;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description =
          "The local address for HTTP and gRPC (default 127.0.0.1:8000). Whoever reaches it uses"
              + " the key.")
  String listen = "127.0.0.1:" + NodeAddress.REST_PORT;

  @Option(
      names = "--state",
      paramLabel = "FILE",
      description =
          "The file in which entry nodes are remembered (default: in ~/.local/state/rhizome).")
  @Nullable Path state;

  @Option(
      names = "--allow-origin",
      paramLabel = "ORIGIN",
      description =
          "Let web pages of this origin, such as http://localhost:3000, call; repeatable.")
  List<String> origins = new ArrayList<>();

  @Option(
      names = "--allow-host",
      paramLabel = "NAME",
      description = "A name besides localhost by which clients call the endpoint; repeatable.")
  List<String> hosts = new ArrayList<>();

  @Option(
      names = "--service",
      description =
          "Run a paired endpoint as your systemd service, now and after every boot. Needs no root.")
  boolean service;

  @Override
  public Integer call() throws Exception {
    PrintWriter out = spec.commandLine().getOut();
    InetSocketAddress local = local();
    requireOrigins();
    if (service) {
      startService(out);
      return 0;
    }
    KnownMesh known = ca.isEmpty() ? KnownMesh.NOTHING : KnownMesh.NOTHING.with(Path.of(ca));
    SavedPairing pairing = pairing();
    PageRules pages = PageRules.ofGateway(origins, hosts, pairing != null);
    NodeAddress seed = pairing == null ? seed() : pairing.entry();
    Credentials credentials =
        new Credentials(pairing == null ? key() : pairing.apiKey(), null, null, known);
    try (EntryDriver<EntryConnection> entries =
            EntryDriver.start(
                seed, credentials, stateFile(seed), EntryConnection.TRANSPORT, out::println);
        LocalEndpoint endpoint = LocalEndpoint.start(local, pages, entries)) {
      if (!local.getAddress().isLoopbackAddress()) {
        spec.commandLine()
            .getErr()
            .println(
                "warning: whoever reaches %s acts with this API key, and its requests cross the network in the clear"
                    .formatted(listen));
      }
      String url = "http://" + new Endpoint(local.getHostString(), endpoint.port());
      if (pairing != null) {
        announce(local, endpoint.port());
        out.println("OPENAI_BASE_URL=" + url + "/v1");
        out.println("console: " + url);
      }
      out.println("ready: " + url);
      if (pairing != null && !NodeAddress.isLoopback(seed.endpoint().host())) {
        searchWhileLost(entries);
      }
      new CountDownLatch(1).await();
    }
    return 0;
  }

  private void requireOrigins() {
    for (String origin : origins) {
      if (!origin.matches("[A-Za-z][A-Za-z0-9+.-]*://[^/*\\s]+")) {
        throw new ConfigException(
            "--allow-origin: '%s' is not an origin such as https://app.example".formatted(origin));
      }
    }
  }

  private void startService(PrintWriter out) throws IOException, InterruptedException {
    ClientService unit = ClientService.requireAvailable();
    if (pairing() == null) {
      throw new ConfigException(
          "--service is for a paired computer, not for the address '%s'; give a code from `rhizome pair`, or nothing if this one is paired"
              .formatted(address));
    }
    List<String> options = new ArrayList<>(List.of("--listen", listen));
    origins.forEach(origin -> options.addAll(List.of("--allow-origin", origin)));
    hosts.forEach(host -> options.addAll(List.of("--allow-host", host)));
    if (state != null) {
      options.addAll(List.of("--state", state.toAbsolutePath().toString()));
    }
    if (!ca.isEmpty()) {
      options.addAll(List.of("--ca", Path.of(ca).toAbsolutePath().toString()));
    }
    unit.start(options, out);
  }

  /** Lets this user's other commands enter the mesh here. */
  private void announce(InetSocketAddress local, int port) {
    InetAddress bound = local.getAddress();
    try {
      ConnectState.announce(
          stateDirectory(),
          new Endpoint(bound.isAnyLocalAddress() ? "127.0.0.1" : bound.getHostAddress(), port));
    } catch (IOException e) {
      spec.commandLine()
          .getErr()
          .println("warning: other commands will not find this endpoint: " + e.getMessage());
    }
  }

  /** Finds the nodes again if all have moved, as after the restart of a router. Never returns. */
  private static void searchWhileLost(EntryDriver<?> entries) throws InterruptedException {
    while (true) {
      Thread.sleep(SEARCH_PAUSE.toMillis());
      if (!entries.hasEntry()) {
        LanSearch search =
            LanSearch.start(heard -> entries.onAnnounced(heard.node(), heard.address().host()));
        try (search) {
          Thread.sleep(SEARCH_TIME.toMillis());
        }
      }
    }
  }

  /** Redeems a code, or reads what an earlier one gave. Returns null for an address. */
  private @Nullable SavedPairing pairing() throws IOException, InterruptedException {
    boolean hasCredentials = !ca.isEmpty() || !apiKey.isEmpty() || apiKeyFile != null;
    // A mistyped code must not be looked up as a host name, which would tell it to the network.
    boolean isCode =
        PairingCode.isValid(address)
            || !codeAddress.isEmpty()
            || (isMistypedCode(address) && !hasCredentials);
    if (!isCode && !address.isEmpty()) {
      return null;
    }
    if (apiKeyFile != null || spec.commandLine().getParseResult().hasMatchedOption("--api-key")) {
      throw new ConfigException(
          "an API key goes with one ADDRESS; a code brings its own key, and so does a paired machine");
    }
    return isCode ? redeem(stateDirectory()) : SavedPairing.read(stateDirectory());
  }

  /**
   * Tells a code with a typo from a host name of about its length, such as {@code gpu-server-01}.
   * The code has two of its three groups of four, or else no hyphen and a digit before a letter.
   */
  static boolean isMistypedCode(String text) {
    List<String> groups = List.of(text.split("[- ]", -1));
    return PairingCode.resembles(text)
        && (groups.size() == 1
            ? text.matches(".*\\d[a-zA-Z].*")
            : groups.stream().filter(group -> group.length() == 4).count() >= 2);
  }

  private SavedPairing redeem(Path directory) throws IOException, InterruptedException {
    CodeRedeemer redeemer = CodeRedeemer.parse(address, codeAddress);
    PrintWriter err = spec.commandLine().getErr();
    if (Files.exists(directory.resolve(ConnectState.PAIRING))) {
      err.println(
          "a new pairing replaces this machine's earlier one, which needs no code: `rhizome connect`");
    }
    // With the same key, this machine may use the code again if it is interrupted.
    Identity self = Identity.loadOrCreate(directory.resolve("pairing.key"));
    PairingClient.Grant grant =
        redeemer.redeem(self, PairingPurpose.CONNECT, MachineName.ofThisHost(), err);
    SavedPairing pairing = new SavedPairing(grant.entry(), grant.response().getApiKey());
    pairing.write(directory);
    spec.commandLine().getOut().println("paired; from now on, start this with: rhizome connect");
    return pairing;
  }

  private NodeAddress seed() {
    if (address.startsWith("http://") || address.startsWith("https://")) {
      throw new ConfigException(
          "ADDRESS: '%s' is a URL; give the node's gRPC port, as in HOST:%d"
              .formatted(address, NodeAddress.PORT));
    }
    return NodeAddress.parse(address.contains(":") ? address : address + ":" + NodeAddress.PORT);
  }

  private InetSocketAddress local() {
    try {
      Endpoint endpoint = Endpoint.parse(listen);
      InetSocketAddress local = new InetSocketAddress(endpoint.host(), endpoint.port());
      if (local.isUnresolved()) {
        throw new ConfigException("--listen: unknown host '" + endpoint.host() + "'");
      }
      return local;
    } catch (IllegalArgumentException e) {
      throw new ConfigException("--listen: " + e.getMessage(), e);
    }
  }

  private String key() {
    String key =
        apiKeyFile == null ? apiKey.strip() : ApiKeyFile.read("--api-key-file", apiKeyFile);
    if (!key.matches("[!-~]*")) {
      throw new ConfigException("the API key must be one word of the form rzk1.ID.SECRET");
    }
    return key;
  }

  private Path stateFile(NodeAddress seed) {
    if (state != null) {
      return state;
    }
    String name = Digest.sha256(seed.toString().getBytes(StandardCharsets.UTF_8)).shortName();
    return stateDirectory().resolve("entries-" + name);
  }

  private static Path stateDirectory() {
    return ConnectState.directory(System.getenv());
  }
}
