// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rhizome.gossip.NodeId;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** The packets of release 0.4, which any holder of the mesh key can open, or seal in any name. */
final class OlderSeal {
  private static final int HEADER_BYTES = 59;

  private final Hkdf subkeys;
  private long counter;

  OlderSeal(byte[] meshKey, String mesh) {
    subkeys = Hkdf.extract(meshKey, ("rhizome gossip 1 " + mesh).getBytes(UTF_8));
  }

  byte[] seal(NodeId sender, byte[] content) {
    ByteBuffer packet = ByteBuffer.allocate(HEADER_BYTES + content.length + 16);
    packet.put(new byte[] {0x51, 1, 1}).put(sender.bytes()).put(new byte[16]).putLong(counter++);
    try {
      return packet.put(cipher(Cipher.ENCRYPT_MODE, packet.array()).doFinal(content)).array();
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  Optional<byte[]> open(byte[] packet) {
    try {
      return Optional.of(
          cipher(Cipher.DECRYPT_MODE, packet)
              .doFinal(packet, HEADER_BYTES, packet.length - HEADER_BYTES));
    } catch (GeneralSecurityException e) {
      return Optional.empty();
    }
  }

  private Cipher cipher(int mode, byte[] packet) throws GeneralSecurityException {
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        mode,
        new SecretKeySpec(subkeys.expand(Arrays.copyOfRange(packet, 3, 51), 32), "AES"),
        new GCMParameterSpec(128, ByteBuffer.allocate(12).putInt(0).put(packet, 51, 8).array()));
    cipher.updateAAD(packet, 0, HEADER_BYTES);
    return cipher;
  }
}
