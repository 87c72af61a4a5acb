// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.daemon.upgrade.DataStamp;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.resources.DefaultPlacement;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.PublicKey;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The files of a node on a pod's volume. */
record PodDirectory(Path path) {
  static final int API_PORT = 8001;
  static final int MESH_PORT = 7700;

  private static final String MESH_KEY = "mesh.key";
  private static final Set<PosixFilePermission> OWNER =
      PosixFilePermissions.fromString("rwx------");

  /** True if the node belongs to a mesh. The settings are written last. */
  boolean isEnrolled() {
    return Files.exists(path.resolve(NodeConfig.FILE));
  }

  /**
   * Makes all files private again. Kubernetes may open them to the pod's group when it mounts the
   * volume, and a node refuses such keys.
   */
  void restrictToOwner() throws IOException {
    Files.createDirectories(path);
    try (Stream<Path> files = Files.walk(path)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
          Set<PosixFilePermission> permissions = Files.getPosixFilePermissions(file);
          if (permissions.retainAll(OWNER)) {
            Files.setPosixFilePermissions(file, permissions);
          }
        }
      }
    }
  }

  /** Replaces the key of a node that is not enrolled, and returns it. */
  Identity writeKey(String pem) throws IOException {
    Files.createDirectories(path.resolve("identity"));
    DurableFiles.replacePrivate(keyFile(), pem);
    return Identity.load(keyFile());
  }

  private Path keyFile() {
    return path.resolve("identity/node.key");
  }

  /** Writes the files with which the node founds a mesh of one, under a new mesh key. */
  void writeFounding(String name, SortedMap<String, String> labels, Identity operator)
      throws IOException {
    DataStamp.shutOutLastRelease(path);
    MeshKey.create(path.resolve(MESH_KEY));
    Files.writeString(path.resolve(DefaultPlacement.FILE), DefaultPlacement.YAML);
    new Roster(
            List.of(Roster.Entry.of(name, readKey(), labels)),
            List.of(Roster.Entry.of("operator", operator, new TreeMap<>())))
        .write(path.resolve(Roster.FILE));
  }

  Identity readKey() throws IOException {
    return Identity.load(keyFile());
  }

  /** Reads the text for {@link MeshAuthority#withChain}. */
  Optional<String> readChain() throws IOException {
    return NodeCertificate.chainFileIn(StateDirectory.open(path)).read();
  }

  void writeChain(String chain) throws IOException {
    NodeCertificate.chainFileIn(StateDirectory.open(path)).write(chain);
  }

  /**
   * Writes a new certificate for the client ports, and the CA's certificate for users to copy.
   *
   * @param renewers none for a certificate that is not renewed
   */
  void certify(
      MeshAuthority authority,
      Collection<String> hosts,
      List<PublicKey> renewers,
      Consumer<String> warn)
      throws IOException {
    Identity node = readKey();
    List<String> permitted = hosts.stream().filter(authority::permits).toList();
    hosts.stream()
        .filter(host -> !permitted.contains(host))
        .forEach(host -> warn.accept("warning: " + authority.refusal(node.nodeId(), host)));
    String pem = authority.certify(node.publicKey(), permitted, renewers, Instant.now());
    new NodeCertificate(
            node.nodeId(), renewers.isEmpty() ? pem : NodeCertificate.requireFitting(pem))
        .write(path);
    DurableFiles.replacePrivate(
        path.resolve(MeshAuthority.CERTIFICATE_FILE), Pem.certificate(authority.certificate()));
  }

  /**
   * Replaces the settings.
   *
   * @param address the pod's address
   * @param advertised the host at which peers reach the node
   */
  void writeSettings(String address, String advertised, Collection<String> seeds)
      throws IOException {
    DurableFiles.replacePrivate(
        path.resolve(NodeConfig.FILE),
        """
        # Replaced at each start of the pod. Change settings in the chart's values.
        mesh: {bind: "%1$s", advertise: "%2$s"}
        api: {bind: "%1$s"}
        http: {bind: "%1$s"}
        seeds: [%3$s]
        """
            .formatted(
                address.contains(":") ? "::" : "0.0.0.0",
                advertised,
                seeds.stream().map(seed -> '"' + seed + '"').collect(Collectors.joining(", "))));
  }
}
