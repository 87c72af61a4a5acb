// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.policy.EpochStatement;
import io.rhizome.store.Digest;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The part of an operator's revocation that names which of the key's signatures stay valid. It
 * travels in the revocation, so no node learns one without the other.
 *
 * @param key the revoked key, with which its signatures are still verified
 * @param heir the operator who vouches for them
 * @param kept the ids of manifests, and the digests of the operators that remain and of an epoch
 * @param signature the heir's signature of {@link #signedBytes}
 */
public record SignatureHandover(
    PublicKey key, NodeId heir, SortedSet<Digest> kept, Bytes signature) {
  /** So many digests fit into the body of one resource. */
  public static final int MAX_KEPT = 640;

  /**
   * Begins the digest of an enrollment or a recovery. Nodes report the ids of their manifests
   * unverified, so a stolen one could otherwise have the enrollment of a thief's key kept.
   */
  private static final byte[] AUTHORITY_MARK = "operator".getBytes(StandardCharsets.US_ASCII);

  public SignatureHandover {
    if (kept.size() > MAX_KEPT) {
      throw new IllegalArgumentException(
          "kept: at most %d digests, not %d".formatted(MAX_KEPT, kept.size()));
    }
    kept = Collections.unmodifiableSortedSet(new TreeSet<>(kept));
  }

  /** Lets an heir vouch for some signatures of a key. */
  public static SignatureHandover sign(PublicKey key, Identity heir, Collection<Digest> kept) {
    SignatureHandover draft =
        new SignatureHandover(key, heir.nodeId(), new TreeSet<>(kept), Bytes.EMPTY);
    return new SignatureHandover(
        key, heir.nodeId(), draft.kept, Bytes.of(heir.sign(draft.signedBytes())));
  }

  /** Returns the digest that stands for the enrollment of an operator. */
  public static Digest subjectOf(NodeId operator) {
    return mark(Digest.of(operator.bytes()));
  }

  /** Returns the digest that stands for a recovery. */
  public static Digest subjectOf(EpochStatement epoch) {
    return mark(Digest.sha256(epoch.signedBytes().toArray()));
  }

  private static Digest mark(Digest digest) {
    byte[] marked = Arrays.copyOf(digest.bytes(), Digest.BYTES);
    System.arraycopy(AUTHORITY_MARK, 0, marked, 0, AUTHORITY_MARK.length);
    return Digest.of(marked);
  }

  /** Returns false for a digest that stands for an enrollment or a recovery. */
  public static boolean mayBeManifest(Digest subject) {
    return !mark(subject).equals(subject);
  }

  /** The id of the revoked key. */
  public NodeId revoked() {
    return NodeId.ofPublicKey(key.getEncoded());
  }

  byte[] signedBytes() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes("rhizome-handover-v1\0".getBytes(StandardCharsets.US_ASCII));
    bytes.writeBytes(revoked().bytes());
    kept.forEach(digest -> bytes.writeBytes(digest.bytes()));
    return bytes.toByteArray();
  }

  void write(ObjectNode json) {
    Base64.Encoder base64 = Base64.getEncoder();
    ArrayNode digests = json.put("heir", heir.toString()).putArray("kept");
    kept.forEach(digest -> digests.add(base64.encodeToString(digest.bytes())));
    json.put("key", PublicKeys.text(key))
        .put("signature", base64.encodeToString(signature.toArray()));
  }

  /**
   * Returns null if there is none. A malformed one keeps nothing, and its revocation still holds.
   */
  static @Nullable SignatureHandover read(JsonNode json) {
    if (!json.isObject()) {
      return null;
    }
    try {
      Base64.Decoder base64 = Base64.getDecoder();
      SortedSet<Digest> kept = new TreeSet<>();
      json.path("kept").forEach(digest -> kept.add(Digest.of(base64.decode(digest.asText()))));
      return new SignatureHandover(
          PublicKeys.parse(json.path("key").asText()),
          NodeId.parse(json.path("heir").asText()),
          kept,
          Bytes.of(base64.decode(json.path("signature").asText())));
    } catch (IllegalArgumentException malformed) {
      return null;
    }
  }
}
