// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.Enrollments;
import io.rhizome.node.policy.origins.OperatorStatements;
import io.rhizome.node.policy.origins.OriginSignatures;
import io.rhizome.node.policy.origins.SignedMesh;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DeliveredPolicyTest {
  @Test
  void aRecoveryCountsOnlyIfItsOperatorRestsOnNoKeyThatIsRevokedHere(@TempDir Path dir)
      throws IOException {
    SignedMesh mesh = new SignedMesh(dir, true);
    Identity former = mesh.identity("former");
    Identity successor = mesh.identity("successor");
    mesh.commit(mesh.byOperator(SignedMesh.enrollment(EnrollmentKind.OPERATOR, "former", former)));
    Enrollments before = Enrollments.of(mesh.store.snapshot());
    Change enrollment = SignedMesh.enrollment(EnrollmentKind.OPERATOR, "successor", successor);
    PolicyImage delivered = mesh.commit(mesh.sign(former, Proof.By.OPERATOR, List.of(enrollment)));
    // This node has the revocation, and has never seen the successor.
    Enrollments after =
        Enrollments.of(
            mesh.revoke(mesh.operator, EnrollmentKind.OPERATOR, former)
                .snapshot()
                .with(enrollment.key(), null));

    OriginSignatures signatures = mesh.verifier.signatures().orElseThrow();
    for (Identity signer : List.of(former, successor)) {
      EpochStatement epoch = epochBy(mesh, signer);
      assertThat(OperatorStatements.prove(epoch, before.trust(), delivered, signatures)).isTrue();
      assertThat(OperatorStatements.prove(epoch, after.trust(), delivered, signatures)).isFalse();
    }
  }

  private static EpochStatement epochBy(SignedMesh mesh, Identity signer) {
    EpochStatement unsigned =
        new EpochStatement(mesh.id, 1, mesh.first.nodeId(), signer.nodeId(), Bytes.EMPTY);
    Bytes signature = Bytes.of(signer.sign(unsigned.signedBytes().toArray()));
    return new EpochStatement(mesh.id, 1, mesh.first.nodeId(), signer.nodeId(), signature);
  }
}
