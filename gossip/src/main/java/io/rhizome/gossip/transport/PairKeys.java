// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.records.RecordAuthority;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.Map;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.crypto.digests.SHA256Digest;
import org.bouncycastle.crypto.generators.HKDFBytesGenerator;
import org.bouncycastle.crypto.params.HKDFParameters;
import org.jspecify.annotations.Nullable;

/**
 * The keys that this node shares with one other node each. A key is HKDF-SHA256 of the pair's
 * secret, with label and name of the mesh as salt, and the sender, the receiver and the sender's
 * random bytes as info. The two directions have different keys, so a packet cannot be reflected.
 *
 * <p>Keeps the secrets of the most recently used nodes. A node that is no longer enrolled has no
 * key. Not thread-safe.
 */
final class PairKeys {
  /** As many as a node has members. */
  static final int MAX_PAIRS = 8_192;

  /**
   * Bounds the agreements for packets that are not yet known to be authentic, to about a third of
   * the gossip thread. A stranger can cause only one for each enrolled node.
   */
  static final int MAX_ASKED_PER_SECOND = 256;

  private static final int KEY_BYTES = 32;
  private static final long SECOND_NANOS = 1_000_000_000L;
  private static final String LABEL = "rhizome gossip 2 ";

  private final RecordAuthority authority;
  private final byte[] label;
  private final NodeId self;
  private final byte[] boot;
  private final Map<NodeId, Pair> pairs = new LinkedHashMap<>(16, 0.75f, true);
  private long askedSinceNanos;
  private int asked;

  /** The secret that this node shares with another, and the key of the packets to it. */
  private static final class Pair {
    final byte[] secret;
    final SecretKeySpec outbound;

    Pair(byte[] secret, SecretKeySpec outbound) {
      this.secret = secret;
      this.outbound = outbound;
    }
  }

  PairKeys(RecordAuthority authority, String mesh, NodeId self, byte[] boot) {
    this.authority = authority;
    this.label = (LABEL + mesh).getBytes(StandardCharsets.UTF_8);
    this.self = self;
    this.boot = boot.clone();
  }

  /** Returns the key of this process's packets to a node; null if that is not enrolled. */
  @Nullable SecretKeySpec to(NodeId receiver) {
    Pair pair = authority.isEnrolled(receiver) ? pair(receiver) : null;
    return pair == null ? null : pair.outbound;
  }

  /**
   * True if the claimed sender of a packet is enrolled, and its secret is at hand or affordable.
   */
  boolean isAvailable(long nowNanos, NodeId claimed) {
    if (!authority.isEnrolled(claimed)) {
      return false;
    }
    if (pairs.containsKey(claimed)) {
      return true;
    }
    if (asked == 0 || nowNanos - askedSinceNanos >= SECOND_NANOS) {
      askedSinceNanos = nowNanos;
      asked = 0;
    }
    if (asked == MAX_ASKED_PER_SECOND) {
      return false;
    }
    asked++;
    return pair(claimed) != null;
  }

  /**
   * Returns the key of the packets from one process of an {@linkplain #isAvailable available} node.
   */
  @Nullable SecretKeySpec from(NodeId sender, byte[] senderBoot) {
    Pair pair = pairs.get(sender);
    return pair == null ? null : derive(pair.secret, sender, self, senderBoot);
  }

  private @Nullable Pair pair(NodeId other) {
    Pair pair = pairs.get(other);
    if (pair != null) {
      return pair;
    }
    byte[] secret = authority.sharedSecret(other);
    if (secret == null) {
      return null;
    }
    pair = new Pair(secret, derive(secret, self, other, boot));
    pairs.put(other, pair);
    if (pairs.size() > MAX_PAIRS) {
      pairs.remove(pairs.keySet().iterator().next());
    }
    return pair;
  }

  SecretKeySpec derive(byte[] secret, NodeId sender, NodeId receiver, byte[] senderBoot) {
    byte[] info =
        ByteBuffer.allocate(2 * NodeId.BYTES + senderBoot.length)
            .put(sender.bytes())
            .put(receiver.bytes())
            .put(senderBoot)
            .array();
    HKDFBytesGenerator hkdf = new HKDFBytesGenerator(new SHA256Digest());
    hkdf.init(new HKDFParameters(secret, label, info));
    byte[] key = new byte[KEY_BYTES];
    hkdf.generateBytes(key, 0, key.length);
    return new SecretKeySpec(key, "AES");
  }
}
