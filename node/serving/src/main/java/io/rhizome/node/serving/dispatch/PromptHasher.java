// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.gossip.Bytes;
import io.rhizome.scheduler.prompts.Prompt;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.List;

/**
 * Hashes the prefixes of one prompt. Each digest covers the previous digest and the next block, and
 * the first covers the mesh key and the tenant. A prompt keeps only 32 bits of each SHA-256, so its
 * hashes cannot be extended, or compared with those of another tenant. Not thread-safe.
 */
final class PromptHasher {
  private static final byte[] PURPOSE = "rhizome prompt\0".getBytes(StandardCharsets.UTF_8);

  /** An image counts as this much text at most, which is about 500 tokens. */
  private static final byte[] MEDIA_FILLER = new byte[2_048];

  private final MessageDigest digest;
  private final List<Integer> hashes = new ArrayList<>();
  private int bytes;

  PromptHasher(Bytes meshKey, String tenant) {
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java runtime has SHA-256", e);
    }
    digest.update(PURPOSE);
    digest.update(meshKey.buffer());
    digest.update(digest.digest(tenant.getBytes(StandardCharsets.UTF_8)));
  }

  /** Appends a range of bytes to the prompt. */
  void addText(byte[] source, int from, int to) {
    int at = from;
    while (at < to && hashes.size() < Prompt.MAX_HASHES) {
      int blockEnd = Prompt.prefixBytes(hashes.size() + 1);
      int length = Math.min(to - at, blockEnd - bytes);
      digest.update(source, at, length);
      at += length;
      bytes += length;
      if (bytes == blockEnd) {
        byte[] chained = digest.digest();
        hashes.add(ByteBuffer.wrap(chained).getInt());
        digest.update(chained);
      }
    }
    bytes += to - at;
  }

  /** Appends an encoded image or the like. All of it is hashed, but little of it is counted. */
  void addMedia(byte[] source, int from, int to) {
    digest.update(source, from, to - from);
    addText(MEDIA_FILLER, 0, Math.min(to - from, MEDIA_FILLER.length));
  }

  Prompt prompt() {
    return Prompt.of(bytes, hashes);
  }
}
