// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import io.grpc.Metadata;
import io.rhizome.gossip.NodeId;
import io.rhizome.store.Digest;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;

/** The wire format of an operator's proof: the metadata that carries it, and the signed bytes. */
public final class ProofFormat {
  public static final Metadata.Key<byte[]> OPERATOR = key("rhizome-operator-bin");
  public static final Metadata.Key<byte[]> NONCE = key("rhizome-nonce-bin");
  public static final Metadata.Key<byte[]> SIGNATURE = key("rhizome-signature-bin");

  /** Starts the signed bytes, so that the signature is valid for no other type of message. */
  private static final String DOMAIN = "rhizome-admin-v1";

  private ProofFormat() {}

  private static Metadata.Key<byte[]> key(String name) {
    return Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER);
  }

  /** The bytes that an operator signs to prove one call; see {@code Challenge} in admin.proto. */
  public static byte[] message(String method, NodeId node, byte[] nonce, byte[] firstMessage) {
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    message.writeBytes((DOMAIN + "\0" + method + "\0").getBytes(StandardCharsets.UTF_8));
    message.writeBytes(node.bytes());
    message.writeBytes(nonce);
    message.writeBytes(Digest.newSha256().digest(firstMessage));
    return message.toByteArray();
  }
}
