// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.OtherNodes;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.policy.join.JoinClient;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class PairedMachineTest {
  private static final Endpoint SEED = Endpoint.parse("10.0.0.1:7700");
  private static final Map<String, String> PORTS =
      Map.of("api.port", "1", "http.port", "2", "mesh.port", "3");

  private final PrintWriter out = new PrintWriter(new StringWriter());
  private final List<String> taken = new ArrayList<>();
  @TempDir Path dir;

  @Test
  void aJoinedMachineHasThePlaceAndTheSettingsOfTheFirst() throws Exception {
    machine().join("", "", PORTS, this::enroll);

    NodeConfig config = new FirstRun(mesh(), out).prepare(Map.of(), new TreeMap<>()).config();

    FirstRunTest.assertPaired(config);
    assertThat(config.name()).isEqualTo(MachineName.ofThisHost());
    assertThat(config.seeds()).containsExactly(SEED);
    assertThat(config.http().port()).isEqualTo(2);
    assertThat(mesh().operatorKey()).doesNotExist();
    assertThatThrownBy(machine()::requireVacant).hasMessageContaining("rhizome leave");
  }

  @Test
  void numbersHostsOfOneNameButNotANameThatTheUserChose() throws Exception {
    String host = MachineName.ofThisHost();
    taken.addAll(List.of(host, host + "-2", "attic"));
    assertThatThrownBy(() -> machine().join("attic", "", PORTS, this::enroll))
        .hasMessageContaining("'attic' is taken");
    assertThat(mesh().directory()).doesNotExist();

    machine().join("", "", PORTS, this::enroll);

    assertThat(NodeConfig.load(mesh().settings(), Map.of(), new TreeMap<>()).name())
        .isEqualTo(host + "-3");
  }

  @Test
  void makesAValidNameOfAnyHostName() {
    Map.of(
            "Desktop.fritz.box\n",
            "desktop",
            "Zoë's MacBook.local",
            "zoe-s-macbook",
            "DESKTOP_7Q",
            "desktop-7q",
            "192.168.1.5",
            "machine-192-168-1-5",
            "电脑",
            "machine",
            "",
            "machine",
            "null",
            "machine-null",
            "operator",
            "machine-operator",
            "(none)",
            "none",
            "x".repeat(253),
            "x".repeat(40))
        .forEach((host, name) -> assertThat(MachineName.of(host)).isEqualTo(name));
  }

  @Test
  void findsTheNodeOfATokenJoinWhileItExists() throws IOException {
    Path node = Files.createDirectories(dir.resolve("my node"));
    others().remember(node);
    assertThat(others().joined()).isEmpty();

    Path settings = Files.createFile(node.resolve(NodeConfig.FILE));

    assertThat(others().joined()).contains(settings);
  }

  @Test
  void refusesToFoundAMeshBesideTheNodeOfAService() throws IOException {
    Path node = Files.createDirectories(dir.resolve("services/box"));
    others().requireNone();

    Files.createFile(node.resolve(NodeConfig.FILE));

    assertThatThrownBy(others()::requireNone)
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("systemctl start rhizome@box", "--new-mesh");
  }

  @Test
  void refusesToFoundAMeshOnAMachineThatIsPairedAsAClient() throws IOException {
    Files.createFile(
        Files.createDirectories(dir.resolve(".local/state/rhizome")).resolve("pairing"));

    assertThatThrownBy(others()::requireNone)
        .isInstanceOf(ConfigException.class)
        .hasMessageContainingAll("rhizome connect", "rhizome join CODE", "--new-mesh");
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs Unix's paths")
  void theServiceRunsAPlainUpWithTheFlagsAndWithoutTheKeysOfClients() {
    Map<String, String> environment =
        Map.of(
            "HOME",
            "/home/a b",
            "RHIZOME_HEAP",
            "1g",
            "https_proxy",
            "http://u:5%\"@p",
            "LLAMA_ARG_DEVICE",
            "Vulkan0",
            "HTTP_PROXY",
            "p",
            "RHIZOME_API_KEY",
            "secret",
            "TOKEN",
            "secret");
    OwnerService service = new OwnerService(false, environment);

    String unit =
        service.text(Path.of("/my apps/bin/rhizome"), new TreeMap<>(Map.of("labels.a", "$x")));

    assertThat(service.file()).isEqualTo(Path.of("/home/a b/.config/systemd/user/rhizome.service"));
    assertThat(unit.lines())
        .contains(
            "ExecStart=\"/my apps/bin/rhizome\" up --set \"labels.a=$$x\"",
            "Environment=\"HOME=/home/a b\"",
            "Environment=\"RHIZOME_HEAP=1g\"",
            "Environment=\"https_proxy=http://u:5%%\\\"@p\"",
            "Environment=\"LLAMA_ARG_DEVICE=Vulkan0\"",
            "Environment=\"HTTP_PROXY=p\"",
            "WantedBy=default.target");
    assertThat(unit).doesNotContain("secret");

    OwnerService client = new OwnerService(ClientService.NAME, false, environment);
    assertThat(client.file()).hasFileName("rhizome-connect.service");
    assertThat(
            client
                .text(Path.of("/bin/rhizome"), "connect", "client", List.of("--listen", "[::1]:80"))
                .lines())
        .contains(
            "ExecStart=\"/bin/rhizome\" connect --listen \"[::1]:80\"",
            "Description=Rhizome client");
  }

  private PairedMachine.Enrolled enroll(Path directory, String name) throws IOException {
    assertThat(directory).isDirectory();
    if (taken.contains(name)) {
      String why = "the name '%s' is taken, by Node/x; choose another".formatted(name);
      throw new JoinClient.RefusedException(
          why, Status.PERMISSION_DENIED.withDescription(why).asRuntimeException());
    }
    return new PairedMachine.Enrolled(SEED, List.of(SEED), true);
  }

  private UserMesh mesh() {
    return new UserMesh(dir.resolve("rhizome/mesh"));
  }

  private PairedMachine machine() {
    return new PairedMachine(mesh(), out);
  }

  private OtherNodes others() {
    return new OtherNodes(mesh(), dir.resolve("services"), Map.of("HOME", dir.toString()));
  }
}
