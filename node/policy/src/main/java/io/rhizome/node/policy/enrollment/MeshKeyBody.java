// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.mesh.identity.MeshKey;
import io.rhizome.node.policy.ResourceKey;
import java.security.SecureRandom;
import java.util.HexFormat;

/** The body of {@code MeshKey}: {@code {"key":hexadecimal}}. */
public final class MeshKeyBody {
  private MeshKeyBody() {}

  /** Encodes a key as a resource body. */
  static String of(byte[] key) {
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    body.put("key", HexFormat.of().formatHex(key));
    return body.toString();
  }

  /** A new random key. */
  public static String random() {
    byte[] key = new byte[MeshKey.BYTES];
    new SecureRandom().nextBytes(key);
    return of(key);
  }

  static Bytes parse(ResourceKey key, String body) {
    byte[] bytes = HexFormat.of().parseHex(EnrollmentJson.read(key, body).path("key").asText());
    if (bytes.length != MeshKey.BYTES) {
      throw new IllegalArgumentException(
          "%s: has %d bytes, not %d".formatted(key, bytes.length, MeshKey.BYTES));
    }
    return Bytes.of(bytes);
  }
}
