// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.identity;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.RecordAuthority;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.SignedManifest;
import io.rhizome.store.Signers;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Signs and verifies gossip records, agrees on the secrets of gossip's pair keys, and verifies
 * manifests. Each message type has a domain prefix, so a signature is never valid for another type.
 * Gossip signatures use the compact 64-byte form because every member receives them; all others use
 * DER. Thread-safe and non-blocking.
 */
public final class Signing implements RecordAuthority, Signers {
  private static final byte[] RECORD = domain("rhizome-record-v1");

  private final Identity self;
  private final EnrolledMembers enrolled;

  /** Signs with this node's key and checks against the enrolled set. */
  public Signing(Identity self, EnrolledMembers enrolled) {
    this.self = self;
    this.enrolled = enrolled;
  }

  @Override
  public boolean isEnrolled(NodeId sender) {
    return enrolled.isNode(sender);
  }

  @Override
  public byte @Nullable [] sharedSecret(NodeId other) {
    return enrolled.publicKey(other).flatMap(self::sharedSecret).orElse(null);
  }

  @Override
  public byte[] sign(byte[] record) {
    return PlainSignatures.ofDer(self.sign(join(RECORD, record)));
  }

  @Override
  public boolean verify(NodeId owner, byte[] record, byte[] signature) {
    byte[] der = PlainSignatures.toDer(signature);
    return der.length > 0
        && enrolled.isNode(owner)
        && enrolled.verify(owner, join(RECORD, record), der);
  }

  /** Returns whether {@code signer}, a 32-byte key id, is an operator who signed the manifest. */
  @Override
  public boolean trusted(byte[] signer, byte[] message, byte[] signature) {
    return trusted(enrolled, signer, message, signature);
  }

  /** Returns the check of manifests against the operators among some members. */
  public static Signers ofManifests(EnrolledMembers members) {
    return (signer, message, signature) -> trusted(members, signer, message, signature);
  }

  private static boolean trusted(
      EnrolledMembers enrolled, byte[] signer, byte[] message, byte[] signature) {
    if (signer.length != NodeId.BYTES) {
      return false;
    }
    return enrolled.trusts(NodeId.of(signer), SignedManifest.idIn(message), message, signature);
  }

  private static byte[] domain(String name) {
    return (name + "\0").getBytes(StandardCharsets.US_ASCII);
  }

  static byte[] join(byte[]... parts) {
    int length = 0;
    for (byte[] part : parts) {
      length += part.length;
    }
    ByteBuffer joined = ByteBuffer.allocate(length);
    for (byte[] part : parts) {
      joined.put(part);
    }
    return joined.array();
  }
}
