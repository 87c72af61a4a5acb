// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.keys.MeshAuthority;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The initial configuration of a new node.
 *
 * @param name the node's name
 * @param roster the roster's path; empty for a node that joins with a token
 * @param meshKey the mesh key's path; empty for a node that joins with a token
 * @param meshBind the listen address of the mesh port
 * @param clientBind the listen address of the gRPC and HTTP ports, or {@link #PAIRED}
 * @param advertise the advertised host, and the port for peers if it differs; empty to use the
 *     listen address, or the machine's
 * @param seeds mesh addresses to join through
 * @param allowsUpgrades true for a founder, and for a joiner whose enrolling node has {@code
 *     upgrades.allow}
 */
record NodeYaml(
    String name,
    String roster,
    String meshKey,
    String meshBind,
    String clientBind,
    String advertise,
    Ports ports,
    List<Endpoint> seeds,
    boolean allowsUpgrades) {
  /** The client address of a paired machine, which also finds its engines and its certificate. */
  static final String PAIRED = "auto";

  /** The default ports of Ollama, llama.cpp, LM Studio, vLLM and SGLang. */
  static final String ENGINE_PORTS = "11434,8080,1234,8000,30000";

  /** The gRPC, HTTP and mesh ports. */
  record Ports(int api, int http, int mesh) {
    /** Returns these ports, with those that the flags set in their place. */
    Ports with(Map<String, String> flags) {
      return new Ports(
          port(flags, "api.port", api),
          port(flags, "http.port", http),
          port(flags, "mesh.port", mesh));
    }

    private static int port(Map<String, String> flags, String key, int usual) {
      return flags.containsKey(key) ? Integer.parseInt(flags.get(key)) : usual;
    }
  }

  private String identity() {
    String founding =
        roster.isEmpty()
            ? ""
            : """
              # The founding nodes and their labels. All founders need the same file, which is copied
              # into policy at the first start.
              roster: %s
              # The secret of all members, until policy replaces it. Keep it secret.
              meshKey: %s
            """
                .formatted(roster, meshKey);
    if (!clientBind.equals(PAIRED)) {
      return founding.isEmpty() ? "" : "identity:\n" + founding + "\n";
    }
    return """
    identity:
    %s  # The node signs its certificate with this key, or asks the member that has the key.
      authority: ../%s

    engineSearch:
      # The loopback ports at which the node looks for engines, unless 'engines' is set.
      ports: [%s]

    """
        .formatted(founding, MeshAuthority.KEY_FILE, ENGINE_PORTS.replace(",", ", "));
  }

  /** Returns the bind, port and advertise lines of a section. */
  private String listen(String bind, int port, String advertise) {
    return String.join(
        "\n",
        "  bind: " + scalar(bind),
        "  port: " + port,
        "  # The advertised host. Defaults to the bind address, or the machine's address.",
        advertise.isEmpty()
            ? "  # advertise: node.example.org"
            : "  advertise: \"" + advertise + "\"");
  }

  /** Quotes an IPv6 address, whose colons YAML would misread. */
  private static String scalar(String address) {
    return address.contains(":") ? "\"" + address + "\"" : address;
  }

  String text() {
    return """
    # One node of the mesh. Start it with: rhizome up%s
    # Every key can also be set by environment (mesh.port is RHIZOME_MESH_PORT) or by flag
    # (--set mesh.port=7710). Relative paths start at this file.

    node:
      # The node's name.
      name: %s

    # The data directory: identity/, policy/, models/ and a lock file. One per node.
    data: .

    %smesh:
      # The port for peers: TCP (mutual TLS) and UDP (encrypted gossip).
    %s

    api:
      # The gRPC port for clients. Unless bound to loopback, it uses TLS with the node's key
      # and requires API keys; with 'bind: auto', only from other machines. To turn TLS off:
      # plaintext: true
    %s
      # Lets any client load and unload models on this node, as in Triton. An operator
      # can always do so with: rhizome model load.
      # allowModelControl: true

    http:
      # The REST port for clients.
      bind: %s
      port: %d
      # To turn TLS off:
      # plaintext: true
      # The clients of a reverse proxy on this machine need API keys, at both ports.
      proxiedClients: keys
      # Origins allowed by CORS; none by default.
      # corsOrigins:
      #   - https://app.example.org

    # Mesh addresses to join through; any one that is up is enough.
    seeds:
    %s

    # Labels of your own; region, security, site and tier come with enrollment.
    # labels:
    #   rack: r12

    executor:
      # The number of concurrent requests; 0 means one per core.
      workers: 0
      # The number of requests that may wait for a worker.
      queue: 256

    request:
      # The timeout of requests without a deadline.
      defaultTimeout: 30s
      # The largest request.
      maxBytes: 16MiB

    # Batch jobs of the site. Two more ports, used once there are jobs; by default the two
    # after mesh.port.
    # jobs:
    #   enabled: true
    #   maxBytes: 4GiB

    policy:
      # The time after which an unreachable voter is replaced.
      replaceVoterAfter: 60s

    # Lets the mesh's operators replace this node's program, with: rhizome upgrade
    %supgrades: {allow: true}
    """
        .formatted(
            clientBind.equals(PAIRED) ? "" : " THIS_DIRECTORY",
            name,
            identity(),
            listen(meshBind, ports.mesh(), advertise),
            listen(
                clientBind,
                ports.api(),
                advertise.isEmpty() ? "" : NodeConfig.Listen.parseAdvertised(advertise, 1).host()),
            scalar(clientBind),
            ports.http(),
            seeds.isEmpty()
                ? "  []"
                : seeds.stream()
                    .map(seed -> "  - \"" + seed + "\"")
                    .collect(Collectors.joining("\n")),
            allowsUpgrades ? "" : "# ");
  }
}
