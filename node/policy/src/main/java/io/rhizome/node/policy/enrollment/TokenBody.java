// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.ResourceKey;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The body of {@code Token}: the public part of a join token.
 *
 * @param expiresMillis the expiry in Unix milliseconds
 * @param key the Ed25519 public key, 32 bytes
 * @param labels the values that a joiner may choose for each label
 * @param uses the number of remaining joins
 * @param rights the rights of each node that joins
 */
public record TokenBody(
    long expiresMillis,
    Bytes key,
    SortedMap<String, List<String>> labels,
    int uses,
    NodeRights rights) {
  /** The maximum number of joins per token. */
  public static final int MAX_USES = 10_000;

  private static final int MAX_VALUES = 16;

  public TokenBody {
    labels = Collections.unmodifiableSortedMap(new TreeMap<>(labels));
    if (uses < 0 || uses > MAX_USES) {
      throw new IllegalArgumentException("uses: 0 to %d, not %d".formatted(MAX_USES, uses));
    }
    labels.forEach((label, values) -> {
      if (!EnrolledMembers.LABELS.contains(label)) {
        throw new IllegalArgumentException(
            "label '%s' is not one of %s"
                .formatted(label, String.join(", ", EnrolledMembers.LABELS)));
      }
      if (values.isEmpty() || values.size() > MAX_VALUES) {
        throw new IllegalArgumentException(
            "label %s: 1 to %d values to choose from".formatted(label, MAX_VALUES));
      }
      values.forEach(value -> EnrollmentJson.requireName("label " + label, value));
    });
  }

  /** Creates a token that grants all rights. */
  public TokenBody(
      long expiresMillis, Bytes key, SortedMap<String, List<String>> labels, int uses) {
    this(expiresMillis, key, labels, uses, NodeRights.ALL);
  }

  /** Returns a copy with one use consumed. */
  TokenBody used() {
    return withUses(uses - 1);
  }

  /** Returns a copy with that many remaining joins. */
  public TokenBody withUses(int remaining) {
    return new TokenBody(expiresMillis, key, labels, remaining, rights);
  }

  /** Returns the resource body. */
  public String text() {
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    body.put("expires", expiresMillis);
    body.put("key", Base64.getEncoder().encodeToString(key.toArray()));
    ObjectNode claims = body.putObject("labels");
    labels.forEach((label, values) -> {
      ArrayNode choices = claims.putArray(label);
      values.forEach(choices::add);
    });
    if (rights.equals(NodeRights.ALL)) {
      body.put("uses", uses);
    } else {
      // Release 0.4 would enroll a node with all rights, so it must find the token used up.
      RightsJson.write(rights, body).put("uses", uses);
      body.put("uses", 0);
    }
    return body.toString();
  }

  /** Parses a body; throws {@link IllegalArgumentException} for an invalid field. */
  public static TokenBody parse(ResourceKey key, String body) {
    JsonNode json = EnrollmentJson.read(key, body);
    try {
      SortedMap<String, List<String>> labels = new TreeMap<>();
      json.path("labels")
          .properties()
          .forEach(field -> {
            List<String> values = new ArrayList<>();
            field.getValue().forEach(value -> values.add(value.asText()));
            labels.put(field.getKey(), values);
          });
      byte[] publicKey = Base64.getDecoder().decode(json.path("key").asText());
      TokenBody token =
          new TokenBody(
              json.path("expires").asLong(),
              Bytes.of(publicKey),
              labels,
              (json.has(RightsJson.FIELD) ? json.path(RightsJson.FIELD) : json)
                  .path("uses")
                  .asInt(-1),
              RightsJson.read(json));
      if (!TokenKey.id(publicKey).equals(key.name())) {
        throw new IllegalArgumentException("the id of that key is " + TokenKey.id(publicKey));
      }
      return token;
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(key + ": " + e.getMessage(), e);
    }
  }
}
