// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.base.storage.NodeFiles;
import io.rhizome.node.keys.DiskSeal;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.text.ConfigException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.Signature;
import java.util.Base64;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class IdentityTest {
  @TempDir Path dir;

  @Test
  void isMadeOnceAndIsTheSameAfterARestart() throws Exception {
    Path file = dir.resolve("identity/node.key");

    Identity first = Identity.loadOrCreate(file);
    Identity second = Identity.loadOrCreate(file);

    assertThat(second.nodeId()).isEqualTo(first.nodeId());
    assertThat(second.publicKey()).isEqualTo(first.publicKey());
    assertThat(first.nodeId()).isEqualTo(NodeId.ofPublicKey(first.publicKey().getEncoded()));
  }

  @Test
  void twoKeysShareASecretThatAThirdLacks() {
    Identity one = Identity.generate();
    Identity two = Identity.generate();

    byte[] secret = one.sharedSecret(two.publicKey()).orElseThrow();

    assertThat(two.sharedSecret(one.publicKey()).orElseThrow()).hasSize(32).isEqualTo(secret);
    assertThat(Identity.generate().sharedSecret(two.publicKey()).orElseThrow())
        .isNotEqualTo(secret);
  }

  @Test
  void sharesNoSecretWithAPointOffTheCurve() {
    Identity one = Identity.generate();
    byte[] der = Identity.generate().publicKey().getEncoded();
    der[der.length - 1] ^= 1;

    assertThat(one.sharedSecret(PublicKeys.parse(Base64.getEncoder().encodeToString(der))))
        .isEmpty();
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void createsOnlyAnOwnerReadableKeyFile() throws Exception {
    Path file = dir.resolve("node.key");

    Identity.loadOrCreate(file);

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    try (Stream<Path> files = Files.list(dir)) {
      assertThat(files).containsExactly(file);
    }
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void rejectsAKeyThatOthersCanReadAndGivesTheRemedy() throws Exception {
    Path file = dir.resolve("node.key");
    Identity.loadOrCreate(file);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r-----"));

    assertThatThrownBy(() -> Identity.load(file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("chmod 600 " + file);
  }

  @Test
  void refusesADamagedKeyFileRatherThanMakingANewNode() throws Exception {
    Path file = dir.resolve("node.key");
    Identity.loadOrCreate(file);
    Files.writeString(file, "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");

    assertThatThrownBy(() -> Identity.loadOrCreate(file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("damaged key file");
  }

  @Test
  void readsABareKeyAndComputesItsPublicHalf() throws Exception {
    Path file = dir.resolve("node.key");
    Identity made = Identity.loadOrCreate(file);
    String text = Files.readString(file);
    Files.writeString(file, text.substring(0, text.indexOf("-----BEGIN CERTIFICATE")));

    assertThat(Identity.load(file).nodeId()).isEqualTo(made.nodeId());
  }

  @Test
  void refusesACertificateOfAnotherKey() throws Exception {
    Path file = dir.resolve("node.key");
    Identity.loadOrCreate(file);
    Identity.loadOrCreate(dir.resolve("other.key"));
    String text = Files.readString(file);
    String other = Files.readString(dir.resolve("other.key"));
    String begin = "-----BEGIN CERTIFICATE";
    Files.writeString(
        file, text.substring(0, text.indexOf(begin)) + other.substring(other.indexOf(begin)));

    assertThatThrownBy(() -> Identity.load(file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("not for the key in it");
  }

  @Test
  void signsSoThatTheJdkVerifies() throws Exception {
    Identity identity = Identity.loadOrCreate(dir.resolve("node.key"));
    byte[] message = "hello".getBytes(StandardCharsets.UTF_8);

    byte[] signature = Identity.load(dir.resolve("node.key")).sign(message);

    Signature verifier = Signature.getInstance("SHA256withECDSA");
    verifier.initVerify(identity.publicKey());
    verifier.update(message);
    assertThat(verifier.verify(signature)).isTrue();
    assertThat(signature).hasSizeLessThanOrEqualTo(80);
  }

  @Test
  void countsBootsAcrossRestarts() throws Exception {
    assertThat(boot().isFirstStart()).isTrue();
    assertThat(boot().next()).isEqualTo(1);
    assertThat(boot().next()).isEqualTo(2);
    assertThat(boot().isFirstStart()).isFalse();
    assertThat(Files.readString(dir.resolve("identity/epoch"))).isEqualTo("2\n");
  }

  @Test
  void anEpochIsRaisedToWhatTheMeshHasSeenAndNeverLowered() {
    boot().raise(7);
    boot().raise(3);
    assertThat(boot().next()).isEqualTo(8);
  }

  @Test
  void aDamagedEpochComesBackFromItsSecondCopy() throws Exception {
    boot().raise(7);
    Files.writeString(dir.resolve("identity/epoch"), "x");

    assertThat(boot().next()).isEqualTo(8);
  }

  private BootEpoch boot() {
    return new BootEpoch(NodeFiles.starts(NodeFiles.open(dir, DiskSeal.NONE)));
  }

  @Test
  @DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs file modes")
  void createsAnOwnerOnlyMeshKeyFileOfThirtyTwoBytes() throws Exception {
    Path file = dir.resolve("mesh.key");
    MeshKey.create(file);

    assertThat(MeshKey.load(file).bytes()).hasSize(32).isEqualTo(MeshKey.load(file).bytes());
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
  }

  @Test
  void aSignatureIsValidOnlyForItsKeyWhicheverKeyWasUsedBefore() throws Exception {
    Identity signer = Identity.loadOrCreate(dir.resolve("signer.key"));
    Identity other = Identity.loadOrCreate(dir.resolve("other.key"));
    byte[] message = {1, 2, 3};
    byte[] signature = signer.sign(message);

    for (int i = 0; i < 10; i++) {
      assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isTrue();
    }
    assertThat(PublicKeys.verify(signer.publicKey(), new byte[] {1}, signature)).isFalse();
    assertThat(PublicKeys.verify(other.publicKey(), message, signature)).isFalse();
    assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isTrue();
  }
}
