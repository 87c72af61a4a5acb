// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import io.rhizome.gossip.Bytes;
import java.security.MessageDigest;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Verifies an API key. An unknown id costs the same as a wrong secret: one hash and one
 * constant-time comparison.
 */
final class KeyCheck {
  private static final byte[] DUMMY_HASH = new byte[32];

  private final UnaryOperator<Bytes> hash;

  /** Creates a check. The hash function is {@link ApiKey#sha256} except in tests. */
  KeyCheck(UnaryOperator<Bytes> hash) {
    this.hash = hash;
  }

  Optional<ApiKey> find(Map<String, ApiKey> keys, KeyText shown) {
    ApiKey known = keys.get(shown.id());
    if (known != null && known.by() != ApiKey.AuthMethod.SECRET) {
      known = null;
    }
    byte[] expected = known == null ? DUMMY_HASH : known.hash().toArray();
    boolean same = MessageDigest.isEqual(expected, hash.apply(shown.secret()).toArray());
    return same ? Optional.ofNullable(known) : Optional.empty();
  }
}
