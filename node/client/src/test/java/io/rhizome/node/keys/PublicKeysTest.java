// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class PublicKeysTest {
  @Test
  void aSignatureThatHasJustPassedServesNoOtherKeyOrMessage() {
    Identity signer = Identity.generate();
    byte[] message = {1, 2, 3};
    byte[] signature = signer.sign(message);
    assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isTrue();

    assertThat(PublicKeys.verify(Identity.generate().publicKey(), message, signature)).isFalse();
    assertThat(PublicKeys.verify(signer.publicKey(), message, new byte[] {0})).isFalse();
    assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isTrue();
    message[0]++;
    assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isFalse();
    assertThat(PublicKeys.verify(signer.publicKey(), message, signature)).isFalse();
  }
}
