// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.scenarios;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.storm.activities.Certificates;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.Scenario;
import io.rhizome.storm.world.World;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A mesh whose CA key is only with its operator is off for three years, and returns with no
 * command.
 *
 * <p>Threat model: a revoked node cannot "show a valid certificate for its addresses and host names
 * after 90 days".
 */
final class CertificateTermsScenario implements Scenario {
  private static final Duration YEARS = Duration.ofDays(3 * 365);
  private static final int ALONE = 1;
  private static final List<Integer> SHIP = List.of(2, 3);
  private static final int STOLEN = 4;

  @Override
  public void play(World world) throws Exception {
    try (ScriptedMesh mesh = ScriptedMesh.found(world, "a", "b", "b", "c")) {
      mesh.start();
      aHostOutsideTheScopeIsRefused(mesh);
      assertThat(byAddress(mesh, STOLEN)).isNull();
      mesh.kill(STOLEN);
      mesh.eventually(() -> mesh.operate(1, "node", "revoke", "node-4"));
      mesh.awaitVoters(3);
      mesh.running().forEach(mesh::stop);
      mesh.all().forEach(i -> mesh.node(i).host().clockError(YEARS));
      Host.current().clockError(YEARS);

      aNodeWithoutRenewersHasItsStableNameAndAProblem(mesh);
      aSiteRenewsAlone(mesh);
      theOthersFollowUnlessTheyAreRevoked(mesh);
      aHostCertificateOutlivesARestartAndAnUnsetClock(mesh);
    } finally {
      Host.current().clockError(Duration.ZERO);
    }
  }

  private static void aHostOutsideTheScopeIsRefused(ScriptedMesh mesh) {
    assertThat(mesh.tryToOperate(1, "node", "certify", "node-2", "--host", "bank.example").err())
        .contains("cannot sign for 'bank.example'", "stable name");
    assertThat(mesh.operate(1, "node", "certify", "--due").out()).contains("no certificate is due");
    // This certificate comes through policy, and must not displace a later host certificate at a
    // restart.
    mesh.operate(1, "node", "certify", "node-1");
  }

  private static void aNodeWithoutRenewersHasItsStableNameAndAProblem(ScriptedMesh mesh)
      throws Exception {
    mesh.restart(ALONE);
    assertThat(byStableName(mesh, ALONE)).isNull();
    assertThat(byAddress(mesh, ALONE)).hasStackTraceContaining("CertificateExpiredException");
    mesh.eventually(
        () -> assertThat(problems(mesh, ALONE)).contains("certificate-expiry", "stays valid"));
    mesh.stop(ALONE);
  }

  private static void aSiteRenewsAlone(ScriptedMesh mesh) throws Exception {
    mesh.restart(SHIP);
    for (int i : SHIP) {
      mesh.eventually(() -> assertThat(byAddress(mesh, i)).isNull());
    }
  }

  private static void theOthersFollowUnlessTheyAreRevoked(ScriptedMesh mesh) throws Exception {
    mesh.node(STOLEN).start();
    mesh.restart(ALONE);
    mesh.eventually(() -> assertThat(byAddress(mesh, ALONE)).isNull());
    assertThat(problems(mesh, ALONE)).doesNotContain("certificate-");
    mesh.world().pass(Duration.ofSeconds(20));

    assertThat(mesh.node(ALONE).directory().resolve("identity/host-term.pem")).exists();
    assertThat(mesh.node(STOLEN).directory().resolve("identity/host-term.pem")).doesNotExist();
    assertThat(byAddress(mesh, STOLEN)).hasStackTraceContaining("CertificateExpiredException");
  }

  private static void aHostCertificateOutlivesARestartAndAnUnsetClock(ScriptedMesh mesh)
      throws Exception {
    mesh.running().forEach(mesh::kill);
    mesh.node(ALONE).host().clockError(Duration.ofDays(-20 * 365));
    mesh.restart(ALONE);
    mesh.world().pass(Duration.ofSeconds(10));

    assertThat(byAddress(mesh, ALONE)).isNull();
    assertThat(byStableName(mesh, ALONE)).isNull();
  }

  private static String problems(ScriptedMesh mesh, int i) {
    return mesh.admin(i, "problems").toString();
  }

  private static @Nullable Throwable byAddress(ScriptedMesh mesh, int i) throws IOException {
    MeshNode node = mesh.node(i);
    return Certificates.connect(mesh.mesh(), node, node.address());
  }

  private static @Nullable Throwable byStableName(ScriptedMesh mesh, int i) throws IOException {
    return Certificates.connect(mesh.mesh(), mesh.node(i));
  }
}
