// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.cli.policy.Handovers;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.store.Digest;
import io.rhizome.v1.NodeInfo;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class KeptSignaturesTest {
  private static final Digest MODEL = Digest.sha256(new byte[] {1});
  private static final Digest THIEF = SignatureHandover.subjectOf(Identity.generate().nodeId());

  private PolicySnapshot policy = PolicySnapshot.EMPTY;

  @Test
  void aNodeCannotPassOffTheEnrollmentOfAnOperatorAsItsModel() {
    NodeInfo.Builder absent = NodeInfo.newBuilder();
    for (Digest id : List.of(MODEL, THIEF)) {
      absent.addModelsBuilder().setName("digits").setManifestId(id.toString());
    }

    KnownVersions known =
        KnownVersions.of(
            policy, List.of(absent.build()), new MeshSignatures(Map.of(), new TreeMap<>()));

    assertThat(known.all()).map(MeshSignatures::idOf).containsExactly(MODEL);
  }

  @Test
  void aRoutineReplacementDoesNotCarryOverWhatOnlyALeakedKeyVouchedFor() {
    Identity leaked = Identity.generate();
    Identity present = Identity.generate();
    revoke(Identity.generate(), leaked, MODEL, THIEF);
    revoke(leaked, present, MODEL);
    put(
        EnrollmentKind.OPERATOR.key(present.nodeId()),
        EntryBody.of(Roster.Entry.of("present", present, new TreeMap<>())));

    assertThat(Handovers.stillKept(policy)).containsOnly(MODEL);
  }

  private void revoke(Identity key, Identity heir, Digest... kept) {
    SignatureHandover handover = SignatureHandover.sign(key.publicKey(), heir, List.of(kept));
    put(EnrollmentKind.REVOKED.key(key.nodeId()), new RevokedBody("old", "", handover).text());
  }

  private void put(ResourceKey key, String body) {
    policy = policy.with(key, new Resource(key, 1, body, "test", 0));
  }
}
