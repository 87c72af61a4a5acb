// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.NodeRights;
import io.rhizome.node.keys.PublicKeys;
import io.rhizome.node.keys.Roster;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.policy.ResourceKey;
import java.security.PublicKey;
import java.util.SortedMap;

/**
 * The body of {@code Node} and {@code Operator}: {@code {"key":..,"labels":{..},"name":..}}, and
 * {@link RightsJson} if the node's rights are limited.
 */
public final class EntryBody {

  /**
   * The value of the label {@code rights}, which marks a limited node. Release 0.4 ignores unknown
   * fields, and would drop the rights at a key replacement. It refuses to write an unknown label.
   */
  private static final String LIMITED = "limited";

  private EntryBody() {}

  /** Encodes an entry; throws {@link IllegalArgumentException} for an invalid field. */
  public static String of(Roster.Entry entry) {
    EnrollmentJson.requireName("a name", entry.name());
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    body.put("key", PublicKeys.text(entry.key()));
    ObjectNode labels = body.putObject("labels");
    entry
        .labels()
        .forEach((label, value) -> {
          if (!EnrolledMembers.LABELS.contains(label)) {
            throw new IllegalArgumentException(
                "label '%s' is not one of %s"
                    .formatted(label, String.join(", ", EnrolledMembers.LABELS)));
          }
          labels.put(label, EnrollmentJson.requireName("label " + label, value));
        });
    body.put("name", entry.name());
    if (!entry.rights().equals(NodeRights.ALL)) {
      labels.put(RightsJson.FIELD, LIMITED);
      RightsJson.write(entry.rights(), body);
    }
    return body.toString();
  }

  /**
   * Parses a body, which may be non-canonical if another release wrote it. Throws {@link
   * IllegalArgumentException} for an invalid field.
   */
  public static Roster.Entry parse(ResourceKey key, String body) {
    JsonNode json = EnrollmentJson.read(key, body);
    try {
      PublicKey publicKey = PublicKeys.parse(json.path("key").asText());
      NodeId id = NodeId.ofPublicKey(publicKey.getEncoded());
      if (!id.toString().equals(key.name())) {
        throw new IllegalArgumentException("the id of that key is " + id);
      }
      SortedMap<String, String> labels = EnrollmentJson.texts(json.path("labels"));
      labels.remove(RightsJson.FIELD, LIMITED);
      return new Roster.Entry(
          json.path("name").asText(), id, publicKey, labels, RightsJson.read(json));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(key + ": " + e.getMessage(), e);
    }
  }
}
