// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.policy.ResourceKey;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.TreeMap;

/**
 * An API key as stored in policy. Immutable.
 *
 * @param id 16 base32 characters
 * @param name the display name
 * @param tenant the owning tenant
 * @param role determines the permissions
 * @param origin the origin region of its requests; empty for the entry node's region
 * @param expiresMillis the expiry in Unix milliseconds, or {@link #NEVER}
 * @param by the authentication method
 * @param hash SHA-256 of the secret, or of the certificate's public key (SubjectPublicKeyInfo, DER)
 */
public record ApiKey(
    String id,
    String name,
    String tenant,
    Role role,
    String origin,
    long expiresMillis,
    AuthMethod by,
    Bytes hash) {
  /** The resource kind of API keys. */
  public static final String KIND = "ApiKey";

  /** The tenant of paired computers, and of all keys for which no other was chosen. */
  public static final String DEFAULT_TENANT = "default";

  /** The expiry of a key that never expires. */
  public static final long NEVER = Long.MAX_VALUE;

  private static final ObjectMapper JSON = new ObjectMapper();

  /** The authentication method of a key. */
  public enum AuthMethod {
    /** The client sends a secret. */
    SECRET("sha256"),
    /** The client presents a TLS certificate. */
    CERTIFICATE("spki");

    private final String field;

    AuthMethod(String field) {
      this.field = field;
    }
  }

  /** Returns the name of the key with this id that a pairing code gives to a computer. */
  public static String pairedName(String id) {
    return "paired-" + id.substring(0, Math.min(id.length(), 4));
  }

  /** Returns whether a pairing code has given this key to a computer. Only its name tells. */
  public boolean isPaired() {
    return role == Role.CLIENT && tenant.equals(DEFAULT_TENANT) && name.equals(pairedName(id));
  }

  /** Returns the resource key in policy. */
  public ResourceKey key() {
    return new ResourceKey(KIND, id);
  }

  /** Returns the resource body as canonical JSON: sorted keys, no spaces. */
  public String body() {
    TreeMap<String, Object> fields = new TreeMap<>();
    fields.put("name", name);
    fields.put("tenant", tenant);
    fields.put("role", role.toString());
    fields.put(by.field, hash.toString());
    if (!origin.isEmpty()) {
      fields.put("origin", origin);
    }
    if (expiresMillis != NEVER) {
      fields.put("expires", expiresMillis);
    }
    try {
      return JSON.writeValueAsString(fields);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("texts and numbers can be written as JSON", e);
    }
  }

  /** Parses a {@link #body}; throws {@link IllegalArgumentException} if it is malformed. */
  public static ApiKey parse(String id, String body) {
    JsonNode fields;
    try {
      fields = JSON.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("API key " + id + " is not JSON", e);
    }
    String role = fields.path("role").asText();
    AuthMethod by =
        fields.has(AuthMethod.CERTIFICATE.field) ? AuthMethod.CERTIFICATE : AuthMethod.SECRET;
    return new ApiKey(
        id,
        fields.path("name").asText(),
        fields.path("tenant").asText(),
        Role.of(role)
            .orElseThrow(() -> new IllegalArgumentException("unknown role '" + role + "'")),
        fields.path("origin").asText(""),
        fields.path("expires").asLong(NEVER),
        by,
        Bytes.of(HexFormat.of().parseHex(fields.path(by.field).asText())));
  }

  /** Returns the hash that policy stores in place of a secret. */
  public static Bytes sha256(Bytes secret) {
    try {
      return Bytes.of(MessageDigest.getInstance("SHA-256").digest(secret.toArray()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }
}
