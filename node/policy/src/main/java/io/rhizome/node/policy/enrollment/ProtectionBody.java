// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.nio.charset.StandardCharsets;
import java.security.PublicKey;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The body of {@code Protection}, to which every signature in a protected mesh's policy leads back.
 * It never changes.
 *
 * @param founding the digest of the other resources of the founding; empty if the mesh was
 *     protected later
 * @param operators the keys of the operators at that time
 */
public record ProtectionBody(String founding, SortedMap<NodeId, PublicKey> operators) {

  private static final int FINGERPRINT_BYTES = 16;

  public ProtectionBody {
    operators = Collections.unmodifiableSortedMap(new TreeMap<>(operators));
  }

  /** Returns the protection of a mesh that exists already. */
  public static ProtectionBody of(Collection<Roster.Entry> operators) {
    SortedMap<NodeId, PublicKey> keys = new TreeMap<>();
    operators.forEach(operator -> keys.put(operator.id(), operator.key()));
    return new ProtectionBody("", keys);
  }

  /** Returns the protection of a mesh that these changes found. */
  static ProtectionBody ofFounding(Collection<Roster.Entry> operators, List<Change> changes) {
    return new ProtectionBody(digest(changes), of(operators).operators());
  }

  /** Reads the protection of a policy; empty if the mesh is not protected. */
  public static Optional<ProtectionBody> in(PolicySnapshot policy) {
    return Optional.ofNullable(policy.resources().get(PolicySnapshot.PROTECTION))
        .map(resource -> parse(resource.body()));
  }

  /** Parses a body; throws {@link IllegalArgumentException} for an invalid field. */
  public static ProtectionBody parse(String body) {
    JsonNode json = EnrollmentJson.read(PolicySnapshot.PROTECTION, body);
    SortedMap<NodeId, PublicKey> keys = new TreeMap<>();
    for (JsonNode text : json.path("operators")) {
      PublicKey key = PublicKeys.parse(text.asText());
      keys.put(NodeId.ofPublicKey(key.getEncoded()), key);
    }
    return new ProtectionBody(json.path("founding").asText(), keys);
  }

  public String text() {
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    body.put("founding", founding);
    ArrayNode keys = body.putArray("operators");
    operators.values().forEach(key -> keys.add(PublicKeys.text(key)));
    return body.toString();
  }

  /** Returns a short hash, by which a join token names the protection. */
  public Bytes fingerprint() {
    byte[] hash = Hashing.sha256().hashString(text(), StandardCharsets.UTF_8).asBytes();
    return Bytes.of(Arrays.copyOf(hash, FINGERPRINT_BYTES));
  }

  /** Returns whether these are exactly the changes that founded the mesh. */
  public boolean isFounding(List<Change> changes) {
    return changes.contains(Change.put(PolicySnapshot.PROTECTION, text(), Change.ABSENT))
        && changes.stream().allMatch(change -> change.body() != null)
        && founding.equals(digest(changes));
  }

  private static String digest(List<Change> changes) {
    SortedMap<ResourceKey, Resource> resources =
        new TreeMap<>(new Founding("", changes).policy().resources());
    resources.remove(PolicySnapshot.PROTECTION);
    return HexFormat.of().formatHex(new PolicySnapshot(0, resources).digest().toArray());
  }
}
