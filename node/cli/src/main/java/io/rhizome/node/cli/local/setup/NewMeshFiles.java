// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Renewers;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.PolicyLimits;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.resources.DefaultPlacement;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Writes the files of a new mesh. Nodes either share one machine's loopback interface with distinct
 * ports, or run on separate hosts with the same ports. For separate hosts, each node directory is
 * self-contained.
 */
public final class NewMeshFiles {
  public static final String OPERATOR_KEY = "operator.key";

  private static final String MESH_KEY = "mesh.key";

  private static final Pattern SITE =
      Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}(:[A-Za-z0-9][A-Za-z0-9._-]{0,63})?");
  private static final Pattern HOST =
      Pattern.compile("[A-Za-z0-9]([A-Za-z0-9.-]{0,252})|[0-9A-Fa-f:]{2,45}");
  private static final String LOOPBACK = "127.0.0.1";
  private static final String ANY = "0.0.0.0";

  /** The first commit also holds the founding, the mesh key and the operator. */
  private static final int MAX_NODES = PolicyLimits.MAX_CHANGES - 3;

  private static final int MAX_SEEDS = 3;
  private static final int MAX_PORT = 65535;

  private final Path dir;
  private final List<String> hosts;
  private final List<String> sites;
  private final Ports ports;
  private final NameScope scope;

  /**
   * The port layout.
   *
   * @param api the client gRPC port of node 1
   * @param http the client HTTP port of node 1
   * @param mesh the mesh port of node 1
   * @param step the offset between consecutive nodes; 0 for separate hosts
   */
  public record Ports(int api, int http, int mesh, int step) {}

  /** Plans a mesh on loopback. Throws {@link ConfigException} for invalid options. */
  public static NewMeshFiles onLoopback(Path dir, int nodes, List<String> sites, Ports ports) {
    if (nodes < 1 || nodes > MAX_NODES) {
      throw new ConfigException(
          "--nodes must be 1 to %d, not %d; let more join with: `rhizome token create`"
              .formatted(MAX_NODES, nodes));
    }
    if (ports.step() < 1) {
      throw new ConfigException("--port-step must be 1 or more, not " + ports.step());
    }
    return new NewMeshFiles(dir, Collections.nCopies(nodes, LOOPBACK), List.of(), sites, ports);
  }

  /**
   * Plans one node per host. Throws {@link ConfigException} for invalid options.
   *
   * @param names further hosts, domains and ranges that the CA may sign for
   */
  static NewMeshFiles onHosts(
      Path dir,
      List<String> hosts,
      List<String> names,
      List<String> sites,
      int api,
      int http,
      int mesh) {
    for (String host : hosts) {
      if (!HOST.matcher(host).matches()) {
        throw new ConfigException(
            "--hosts takes host names or addresses such as a.example,10.0.0.2; got '" + host + "'");
      }
    }
    if (hosts.size() > MAX_NODES) {
      throw new ConfigException("--hosts takes at most " + MAX_NODES + ", not " + hosts.size());
    }
    return new NewMeshFiles(dir, hosts, names, sites, new Ports(api, http, mesh, 0));
  }

  private NewMeshFiles(
      Path dir, List<String> hosts, List<String> names, List<String> sites, Ports ports) {
    for (String site : sites) {
      if (!SITE.matcher(site).matches()) {
        throw new ConfigException(
            "--sites takes names such as berlin,paris or berlin:eu,boston:us; got '" + site + "'");
      }
    }
    this.dir = dir;
    this.hosts = List.copyOf(hosts);
    this.sites = List.copyOf(sites);
    this.ports = ports;
    this.scope = NameScope.of(Stream.concat(names.stream(), hosts.stream()).toList());
    requirePorts("--api-port", ports.api());
    requirePorts("--http-port", ports.http());
    requirePorts("--mesh-port", ports.mesh());
    if (collide(ports.api(), ports.mesh())
        || collide(ports.api(), ports.http())
        || collide(ports.http(), ports.mesh())) {
      throw new ConfigException(
          "two ports would collide; change --api-port, --http-port, --mesh-port or "
              + "--port-step");
    }
  }

  private boolean collide(int first, int other) {
    int distance = Math.abs(first - other);
    return distance == 0
        || (ports.step() > 0
            && distance % ports.step() == 0
            && distance / ports.step() < hosts.size());
  }

  private void requirePorts(String option, int first) {
    long last = first + (long) (hosts.size() - 1) * ports.step();
    if (first < 1 || last > MAX_PORT) {
      throw new ConfigException(
          option
              + " "
              + first
              + " with --port-step "
              + ports.step()
              + " exceeds the port range 1 to 65535 for "
              + hosts.size()
              + " nodes");
    }
  }

  private boolean onSeparateHosts() {
    return ports.step() == 0;
  }

  public static String nodeName(int index) {
    return "node-" + index;
  }

  public void write() throws IOException {
    write(NewMeshFiles::nodeName, List.of());
  }

  /**
   * Writes the files.
   *
   * @param names the nodes' names in the roster, by their numbers; directories keep the usual names
   * @param furtherOperators operators whose keys are not on disk
   */
  void write(IntFunction<String> names, List<Roster.Entry> furtherOperators) throws IOException {
    if (Files.exists(dir)) {
      try (Stream<Path> entries = Files.list(dir)) {
        if (entries.findAny().isPresent()) {
          throw new ConfigException(
              dir + " is not empty; give `rhizome mesh init` a directory of its own");
        }
      }
    }
    List<Roster.Entry> enrolled = new ArrayList<>();
    for (int i = 1; i <= hosts.size(); i++) {
      Path home = dir.resolve(nodeName(i));
      Identity identity = Identity.loadOrCreate(home.resolve("identity").resolve("node.key"));
      enrolled.add(Roster.Entry.of(names.apply(i), identity, labels(i)));
      DataStamp.shutOutLastRelease(home);
      DurableFiles.replacePrivate(home.resolve(NodeConfig.FILE), yaml(i));
    }
    if (onSeparateHosts()) {
      certify(enrolled);
    }
    Identity operator = Identity.loadOrCreate(dir.resolve(OPERATOR_KEY));
    Roster.Entry owner = Roster.Entry.of("operator", operator, new TreeMap<>());
    MeshKey.create(dir.resolve(MESH_KEY));
    new Roster(enrolled, Stream.concat(Stream.of(owner), furtherOperators.stream()).toList())
        .write(dir.resolve(Roster.FILE));
    if (onSeparateHosts()) {
      for (int i = 1; i <= hosts.size(); i++) {
        copyInto(dir.resolve(nodeName(i)));
      }
    }
  }

  /** Makes the mesh's CA, and the founders' certificates. */
  private void certify(List<Roster.Entry> founders) throws IOException {
    MeshAuthority authority = MeshAuthority.create(dir, scope);
    Renewers renewers = new Renewers(founders, founders.stream().map(Roster.Entry::id).toList());
    for (int i = 0; i < founders.size(); i++) {
      Roster.Entry node = founders.get(i);
      String pem =
          authority.certify(
              node.key(),
              HostNames.withSiteName(List.of(hosts.get(i)), node.labels()),
              renewers.of(node),
              Instant.now());
      new NodeCertificate(node.id(), NodeCertificate.requireFitting(pem))
          .write(dir.resolve(nodeName(i + 1)));
    }
  }

  /** The hosts that the CA of a mesh on separate hosts may sign for. */
  NameScope scope() {
    return scope;
  }

  /**
   * Adds the default Placement to the written files. Returns false if the nodes leave no room for
   * it in the founding.
   */
  boolean addDefaultPlacement() throws IOException {
    if (hosts.size() >= MAX_NODES) {
      return false;
    }
    Files.writeString(dir.resolve(DefaultPlacement.FILE), DefaultPlacement.YAML);
    for (int i = 1; onSeparateHosts() && i <= hosts.size(); i++) {
      Files.writeString(
          dir.resolve(nodeName(i)).resolve(DefaultPlacement.FILE), DefaultPlacement.YAML);
    }
    return true;
  }

  private void copyInto(Path home) throws IOException {
    for (String file : List.of(MESH_KEY, Roster.FILE)) {
      // Copy the attributes to keep the secret's file permissions.
      Files.copy(dir.resolve(file), home.resolve(file), StandardCopyOption.COPY_ATTRIBUTES);
    }
  }

  private SortedMap<String, String> labels(int index) {
    SortedMap<String, String> labels = new TreeMap<>();
    if (!sites.isEmpty()) {
      String[] site = sites.get((index - 1) % sites.size()).split(":", 2);
      labels.put("site", site[0]);
      labels.put("region", site[site.length - 1]);
    }
    return labels;
  }

  private int port(int first, int index) {
    return first + (index - 1) * ports.step();
  }

  private String yaml(int index) {
    String host = hosts.get(index - 1);
    String shared = onSeparateHosts() ? "" : "../";
    String bind = onSeparateHosts() ? ANY : LOOPBACK;
    return new NodeYaml(
            nodeName(index),
            shared + Roster.FILE,
            shared + MESH_KEY,
            bind,
            bind,
            onSeparateHosts() ? host : "",
            new NodeYaml.Ports(
                port(ports.api(), index), port(ports.http(), index), port(ports.mesh(), index)),
            IntStream.rangeClosed(1, Math.min(hosts.size(), MAX_SEEDS))
                .mapToObj(i -> new Endpoint(hosts.get(i - 1), port(ports.mesh(), i)))
                .toList(),
            true)
        .text();
  }
}
