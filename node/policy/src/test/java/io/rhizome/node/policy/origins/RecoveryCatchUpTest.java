// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.origins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.PolicyImage;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RecoveryCatchUpTest {
  private static final ResourceKey TENANT = new ResourceKey("Tenant", "a");

  @Test
  void aBackupFillsTheGapsOfALeafsExcerptButRevivesNoNodeAndNoToken(@TempDir Path dir)
      throws Exception {
    SignedFleet fleet = new SignedFleet(dir);
    PolicyImage backup = fleet.mesh.store.image();
    fleet.mesh.put(TENANT, "{}");
    fleet.mesh.revoke(fleet.mesh.operator, EnrollmentKind.NODE, fleet.ship(2));
    Identity newBox = fleet.join("new-box", "ship-1");

    PolicyImage merged =
        RecoveryCatchUp.merge(backup, fleet.excerptFor(newBox), fleet.verifierOf(fleet.office));

    assertThat(merged.snapshot())
        .isEqualTo(fleet.mesh.store.image().select(key -> !key.kind().equals("Token")).snapshot());
    fleet.mesh.verifier.checkReceived(PolicyImage.EMPTY, merged);
  }

  @Test
  void refusesAPolicyThatLacksAResourceOfTheBackup(@TempDir Path dir) throws IOException {
    SignedFleet fleet = new SignedFleet(dir);
    PolicyImage backup = fleet.mesh.store.image();
    PolicyImage offered =
        fleet.mesh.put(TENANT, "{}").select(key -> !key.equals(SignedFleet.SHIPS));

    assertThatThrownBy(() -> RecoveryCatchUp.merge(backup, offered, fleet.mesh.verifier))
        .hasMessageContaining("nobody has signed its deletion");
  }
}
