// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.options;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.client.calls.Credentials;
import io.rhizome.client.calls.KnownMesh;
import io.rhizome.client.calls.NodeAddress;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.cli.output.ErrorText;
import io.rhizome.node.keys.Identity;
import io.rhizome.text.ConfigException;
import io.rhizome.text.InputException;
import io.rhizome.v1.NodeInfo;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options for connecting to a node: address, credentials and trust anchors. */
public final class NodeOption {
  private static final String LOCAL = "127.0.0.1:" + NodeAddress.PORT;

  public @Mixin OperatorOption operator = new OperatorOption(this::impliedOperatorKey);

  @Option(
      names = "--node",
      paramLabel = "NODE",
      defaultValue = "${env:RHIZOME_NODE:-}",
      description =
          "The node's public gRPC address, HOST:PORT, or a node's name. tls://HOST:PORT#ID accepts"
              + " the node with that id only (RHIZOME_NODE; default: the node of a plain `rhizome up`, the mesh of `rhizome connect CODE`, or "
              + LOCAL
              + ").")
  public String address = "";

  @Option(
      names = "--ca",
      paramLabel = "FILE",
      defaultValue = "${env:RHIZOME_CA:-}",
      description =
          "CA certificates for verifying nodes, as PEM (RHIZOME_CA; default ca.pem next to "
              + "the operator key).")
  String ca = "";

  @Option(
      names = "--api-key",
      paramLabel = "KEY",
      defaultValue = "${env:RHIZOME_API_KEY:-}",
      description =
          "The API key, if the node requires one (RHIZOME_API_KEY). Visible in the process "
              + "list: prefer the variable or --api-key-file.")
  String apiKey = "";

  @Option(
      names = "--api-key-file",
      paramLabel = "FILE",
      description = "A file that holds the API key, in place of --api-key.")
  @Nullable Path apiKeyFile;

  @Option(
      names = "--client-key",
      paramLabel = "FILE",
      description = "A private key for TLS client authentication, instead of an API key.")
  @Nullable Path clientKey;

  /** Returns the address of the user's own mesh if it runs, unless another mesh's key is chosen. */
  private String defaultAddress() {
    UserMesh mesh = UserMesh.ofThisUser();
    boolean otherMesh =
        operator
            .chosen()
            .filter(key -> !key.toAbsolutePath().normalize().startsWith(mesh.directory()))
            .isPresent();
    return otherMesh ? LOCAL : mesh.runningAt().orElse(LOCAL);
  }

  /** Returns the key of the user's own mesh if the command enters there without a client's key. */
  private Optional<Path> impliedOperatorKey() {
    if (hasClientKey()) {
      return Optional.empty();
    }
    UserMesh mesh = UserMesh.ofThisUser();
    return mesh.runningAt().filter(entry()::equals).map(address -> mesh.operatorKey());
  }

  /**
   * Connects to the node. Makes calls only to resolve a node name. The caller closes the client.
   */
  public NodeClient connect() {
    if (isForPairedClient()) {
      return connectAsPairedClient();
    }
    Credentials credentials = credentials();
    String node = address.isEmpty() ? defaultAddress() : address;
    return node.contains(":")
        ? new NodeClient(NodeAddress.parse(node), credentials)
        : connectByName(credentials);
  }

  /** True on a computer that has only a pairing, unless the options lead elsewhere. */
  private boolean isForPairedClient() {
    return address.isEmpty()
        && !hasClientKey()
        && operator.chosen().isEmpty()
        && ConnectState.isOnlyClient()
        && !ConnectState.listens(Endpoint.parse(LOCAL));
  }

  /** Prefers the running {@code connect}, which knows the nodes that are up. */
  private static NodeClient connectAsPairedClient() {
    Path state = ConnectState.directory(System.getenv());
    Optional<Endpoint> running = ConnectState.runningAt(state);
    if (running.isPresent()) {
      return new NodeClient(
          new NodeAddress(running.get(), NodeAddress.Transport.PLAIN, null), Credentials.NONE);
    }
    try {
      SavedPairing pairing = SavedPairing.read(state);
      return new NodeClient(
          pairing.entry(), new Credentials(pairing.apiKey(), null, null, KnownMesh.NOTHING));
    } catch (IOException e) {
      throw new ConfigException("cannot read this machine's pairing: " + e.getMessage(), e);
    }
  }

  /**
   * Returns the operator's key. Without one, returns the key of this user's node, with which its
   * owner may pause it and choose its engines, and lets the rest of the command sign with that.
   */
  public Identity loadOperatorOrOwner() throws IOException {
    if (operator.chosen().isEmpty() && !Files.exists(operator.file())) {
      OtherNodes.ofThisUser().loadOwnerKey().ifPresent(operator::signWith);
    }
    return operator.load();
  }

  /** Runs a read. If the node asks for a key and none was given, repeats it as the node's owner. */
  public int readOrRetryAsOwner(IntSupplier read) {
    try {
      return read.getAsInt();
    } catch (StatusRuntimeException refusal) {
      if (refusal.getStatus().getCode() != Status.Code.UNAUTHENTICATED
          || hasClientKey()
          || operator.fileIfThere() != null) {
        throw refusal;
      }
      try {
        var _ = loadOperatorOrOwner();
        return read.getAsInt();
      } catch (IOException
          | ConfigException
          | InputException
          | StatusRuntimeException notTheOwner) {
        refusal.addSuppressed(notTheOwner);
        throw refusal;
      }
    }
  }

  private boolean hasClientKey() {
    return !apiKey.isEmpty() || apiKeyFile != null || clientKey != null;
  }

  /** Resolves the option as a node name, falling back to a host name. */
  private NodeClient connectByName(Credentials credentials) {
    String reason;
    try (NodeClient client = new NodeClient(NodeAddress.parse(entry()), credentials)) {
      List<NodeInfo> nodes = List.of();
      try {
        nodes = client.nodes();
        reason =
            "%s knows only %s"
                .formatted(
                    client.address(),
                    nodes.stream()
                        .map(NodeChoice::name)
                        .sorted()
                        .collect(Collectors.joining(", ")));
      } catch (StatusRuntimeException e) {
        reason = ErrorText.of(e);
      }
      List<NodeInfo> named = NodeChoice.named(nodes, address);
      if (!named.isEmpty()) {
        return client.connectDirectly(named.get(0));
      }
    }
    try {
      var _ = InetAddress.getByName(address);
    } catch (UnknownHostException e) {
      throw new ConfigException(
          "--node: '%s' is neither a host nor a node's name: %s".formatted(address, reason), e);
    }
    return new NodeClient(NodeAddress.of(new Endpoint(address, NodeAddress.PORT)), credentials);
  }

  /**
   * Returns the first node to contact: {@code --node} if it is an address, otherwise the default.
   */
  private String entry() {
    String usual = System.getenv().getOrDefault("RHIZOME_NODE", "");
    return address.contains(":") ? address : usual.contains(":") ? usual : defaultAddress();
  }

  /** Connects to the operators' services of a peer; see {@link NodeClient#switchTo}. */
  public NodeClient connectTo(NodeInfo peer) {
    return connect().switchTo(peer);
  }

  private String apiKey() {
    return apiKeyFile == null ? apiKey : ApiKeyFile.read("--api-key-file", apiKeyFile);
  }

  private Credentials credentials() {
    KnownMesh known = KnownMesh.beside(operator.file());
    Identity client;
    try {
      client = clientKey == null ? null : Identity.load(clientKey);
    } catch (IOException e) {
      throw new ConfigException("--client-key: " + e.getMessage(), e);
    }
    return new Credentials(
        apiKey(),
        client,
        operator.fileIfThere(),
        ca.isEmpty() ? known : known.with(Path.of(ca)),
        operator.signer);
  }
}
