// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.enrollment;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The body of {@code Revoked}.
 *
 * @param name the key's former name
 * @param reason a human-readable reason
 * @param handover the signatures of a revoked operator that stay valid; null if none do
 */
public record RevokedBody(String name, String reason, @Nullable SignatureHandover handover) {
  /** The reason that {@code rhizome node retire} gives. */
  public static final String RETIRED = "retired";

  /** The name of every revoked sign-in to the console. */
  public static final String SIGN_IN = "sign-in";

  private static final int MAX_REASON = 256;

  public RevokedBody {
    EnrollmentJson.requireName("name", name);
    if (reason.length() > MAX_REASON) {
      throw new IllegalArgumentException(
          "reason: at most %d characters, not %d".formatted(MAX_REASON, reason.length()));
    }
  }

  public RevokedBody(String name, String reason) {
    this(name, reason, null);
  }

  public RevokedBody with(@Nullable SignatureHandover next) {
    return new RevokedBody(name, reason, next);
  }

  /** Uses the display name if it is valid in policy, otherwise the enrolled name. */
  public static RevokedBody of(String shown, String enrolled, String reason) {
    return new RevokedBody(EnrollmentJson.isName(shown) ? shown : enrolled, reason);
  }

  public boolean isRetirement() {
    return reason.equals(RETIRED);
  }

  /** Returns the changes that revoke the node or operator of an entry. */
  public List<Change> changes(PolicySnapshot policy, Resource entry) {
    String id = entry.key().name();
    List<Change> changes = new ArrayList<>();
    changes.add(Change.delete(entry.key(), entry.version()));
    changes.add(Change.put(EnrollmentKind.REVOKED.key(id), text(), Change.ABSENT));
    policy
        .get(NodeCertificate.KIND, id)
        .ifPresent(issued -> changes.add(Change.delete(issued.key(), issued.version())));
    return changes;
  }

  /** The resource's body in policy. */
  public String text() {
    ObjectNode body = EnrollmentJson.MAPPER.createObjectNode();
    if (handover != null) {
      handover.write(body.putObject("handover"));
    }
    body.put("name", name);
    body.put("reason", reason);
    return body.toString();
  }

  /** Reads what {@link #text} wrote. */
  public static RevokedBody parse(ResourceKey key, String body) {
    JsonNode json = EnrollmentJson.read(key, body);
    return new RevokedBody(
        json.path("name").asText(),
        json.path("reason").asText(),
        SignatureHandover.read(json.path("handover")));
  }
}
