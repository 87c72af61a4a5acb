// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.pod;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.local.setup.NestedCommand;
import io.rhizome.node.keys.HostCertificates;
import io.rhizome.node.keys.HostNames;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.MeshAuthority;
import io.rhizome.node.keys.NameScope;
import io.rhizome.node.keys.Pem;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(value = OS.LINUX, disabledReason = "pods run on Linux")
final class PodPrepareCommandTest {
  @TempDir Path dir;

  private Path node;

  @BeforeEach
  void mountSecret() throws IOException {
    node = dir.resolve("node");
    Identity.loadOrCreate(dir.resolve("operator.key"));
    Identity.loadOrCreate(dir.resolve("ca.key"));
    Files.writeString(dir.resolve("nodes.secret"), "0123456789abcdef0123456789abcdef\n");
  }

  private NodeId derive(String name, int generation) throws IOException {
    return Identity.parse(name, PodKeys.read(dir.resolve("nodes.secret")).derive(name, generation))
        .nodeId();
  }

  /** Writes the volume of a founder, which {@code prepare} then finds without any call. */
  private void found() throws IOException {
    PodDirectory directory = new PodDirectory(node);
    directory.writeKey(PodKeys.read(dir.resolve("nodes.secret")).derive("main-mesh-0", 0));
    directory.writeFounding(
        "main-mesh-0", new TreeMap<>(), Identity.load(dir.resolve("operator.key")));
    directory.writeSettings("127.0.0.2", "127.0.0.2", List.of());
  }

  private NodeConfig prepare(String pod, String... more) throws Exception {
    List<String> arguments = new ArrayList<>(List.of(more));
    arguments.addAll(List.of(node.toString(), "--pod=" + pod, "--address=127.0.0.3"));
    arguments.addAll(List.of("--peers=localhost", "--service=127.0.0.1", "--site=main"));
    arguments.addAll(List.of("--keys=" + dir, "--founded-file=" + dir.resolve("founded")));
    // A bound socket that does not listen refuses connections, like a Service without pods.
    try (Socket reserved = new Socket()) {
      reserved.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0));
      NestedCommand.run(
          new PodPrepareCommand(reserved.getLocalPort()),
          arguments,
          new PrintWriter(Writer.nullWriter()));
    }
    return NodeConfig.load(node.resolve(NodeConfig.FILE), Map.of(), new TreeMap<>());
  }

  @Test
  void aKeyDependsOnlyOnTheSecretTheNameAndTheGeneration() throws IOException {
    NodeId first = derive("main-mesh-0", 0);
    assertThat(derive("main-mesh-0", 0)).isEqualTo(first);
    assertThat(List.of(first, derive("main-mesh-1", 0), derive("main-mesh-0", 1)))
        .doesNotHaveDuplicates();
    Files.writeString(dir.resolve("nodes.secret"), "another secret of more than 32 characters");
    assertThat(derive("main-mesh-0", 0)).isNotEqualTo(first);
  }

  @Test
  void anAuthorityWithAScopeCertifiesOnlyTheHostsWithinIt() throws Exception {
    var _ = MeshAuthority.create(dir, NameScope.of(List.of("in.example")));
    found();

    prepare("mesh-0", "--certificate-host=in.example", "--certificate-host=out.example");

    String pem = Files.readString(node.resolve("identity").resolve(NodeCertificate.FILE));
    assertThat(HostNames.hostsIn(Pem.certificates(pem).get(0), derive("main-mesh-0", 0)))
        .contains("in.example")
        .doesNotContain("out.example");
    assertThat(node.resolve("ca.pem")).hasSameTextualContentAs(dir.resolve("ca.pem"));
  }

  @Test
  void theFirstPodsRenewTheHostsOfAPodThatStartsBeforeThem() throws Exception {
    var _ = MeshAuthority.create(dir, NameScope.of(List.of()));
    found();
    prepare("mesh-0");
    assertThat(renewers()).containsExactly(derive("main-mesh-1", 0), derive("main-mesh-2", 0));
    prepare("mesh-0", "--alone");
    assertThat(renewers()).containsExactly(derive("main-mesh-0", 0));
  }

  private List<NodeId> renewers() throws Exception {
    String pem = Files.readString(node.resolve("identity").resolve(NodeCertificate.FILE));
    return HostCertificates.of(Pem.certificates(pem).get(0)).orElseThrow().renewers();
  }

  @Test
  void anEnrolledPodKeepsItsMeshAndTakesItsNewAddress() throws Exception {
    found();
    String meshKey = Files.readString(node.resolve("mesh.key"));
    assertThat(prepare("mesh-0").mesh().advertise()).isEqualTo("127.0.0.3");
    assertThat(node.resolve("mesh.key")).hasContent(meshKey);
    assertThat(Roster.load(node.resolve(Roster.FILE)).founder())
        .isEqualTo(derive("main-mesh-0", 0));
  }

  @Test
  void onlyThePodsWithAnExposedHostAdvertiseIt() throws Exception {
    found();
    assertThat(prepare("mesh-0", "--exposed-host=127.0.0.9").mesh().advertise())
        .isEqualTo("127.0.0.9");
    assertThat(prepare("mesh-1", "--exposed-host=127.0.0.9").mesh().advertise())
        .isEqualTo("127.0.0.3");
  }

  @Test
  void theCertificateNamesTheAdvertisedHost() throws Exception {
    found();
    prepare("mesh-0");
    assertThat(certifiedHosts()).contains("127.0.0.3");
    prepare("mesh-0", "--exposed-host=127.0.0.9");
    assertThat(certifiedHosts()).contains("127.0.0.9").doesNotContain("127.0.0.3");
  }

  private List<String> certifiedHosts() throws Exception {
    String pem = Files.readString(node.resolve("identity").resolve(NodeCertificate.FILE));
    return new NodeCertificate(derive("main-mesh-0", 0), pem)
        .decode().getSubjectAlternativeNames().stream()
            .map(name -> name.get(1).toString())
            .toList();
  }

  @Test
  void keysThatAMountOpenedToTheGroupBecomeUsableAgain() throws Exception {
    found();
    Path key = node.resolve("identity/node.key");
    for (Path file : List.of(key, dir.resolve("operator.key"))) {
      Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw----"));
    }
    prepare("mesh-0");
    assertThat(Identity.load(key).nodeId()).isEqualTo(derive("main-mesh-0", 0));
  }

  @Test
  void refusesAShortSecretAMissingKeyAndAPodWithoutAnOrdinal() throws IOException {
    Files.writeString(dir.resolve("nodes.secret"), "short");
    assertThatThrownBy(() -> derive("main-mesh-0", 0)).hasMessageContaining("has 5 characters");
    Files.delete(dir.resolve("ca.key"));
    assertThatThrownBy(() -> prepare("mesh-0")).hasMessageContaining("ca.key: no such file");
    assertThatThrownBy(() -> prepare("mesh")).hasMessageContaining("got 'mesh'");
  }
}
