// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.Digest;
import io.rhizome.store.SignedManifest;
import io.rhizome.v1.ModelSignature;
import java.io.IOException;
import java.nio.file.Path;
import java.security.PublicKey;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ModelSignCommandTest {
  @TempDir Path dir;

  @Test
  void acceptsOnlyAKnownOperatorsSignatureOfThatVeryManifest() throws IOException {
    Identity operator = Identity.loadOrCreate(dir.resolve("operator.key"));
    Digest id = Digest.sha256(new byte[] {1});
    ModelSignature signed =
        ModelSignature.newBuilder()
            .setManifestId(id.toString())
            .setSigner(ByteString.copyFrom(operator.nodeId().bytes()))
            .setSignature(ByteString.copyFrom(operator.sign(SignedManifest.signedBytes(id))))
            .build();
    ModelSignature other =
        signed.toBuilder().setManifestId(Digest.sha256(new byte[] {2}).toString()).build();
    Map<String, PublicKey> keys = Map.of(operator.nodeId().toString(), operator.publicKey());

    assertThat(MeshSignatures.isValid(signed, keys)).isTrue();
    assertThat(MeshSignatures.isValid(other, keys)).isFalse();
    assertThat(MeshSignatures.isValid(signed, Map.of())).isFalse();
  }
}
