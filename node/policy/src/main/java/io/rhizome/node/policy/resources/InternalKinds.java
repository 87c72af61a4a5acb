// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Schema;
import io.rhizome.node.policy.resources.Schemas.Fault;
import java.util.Optional;

/** Validates kinds that tools write and users cannot declare in YAML. Loads lazily; thread-safe. */
final class InternalKinds {
  private static final Schema API_KEY =
      Schemas.compile(Schemas.text("/schemas/internal/ApiKey.json"));

  private static final Schema CERTIFICATE =
      Schemas.compile(Schemas.text("/schemas/internal/Certificate.json"));

  private static final Schema CERTIFIED_HOSTS =
      Schemas.compile(Schemas.text("/schemas/internal/CertifiedHosts.json"));

  private static final Schema APPLY_SET =
      Schemas.compile(Schemas.text("/schemas/internal/ApplySet.json"));

  private InternalKinds() {}

  /** Checks a document of that kind; an unknown kind is a fault. */
  static Optional<Fault> check(String kind, ObjectNode document) {
    return switch (kind) {
      case "ApiKey" -> apiKey(document);
      case "ApplySet" -> Schemas.check(APPLY_SET, document);
      case "Certificate" -> Schemas.check(CERTIFICATE, document);
      case "CertifiedHosts" -> Schemas.check(CERTIFIED_HOSTS, document);
      default -> Optional.of(new Fault("/kind", "no kind '" + kind + "' is known here"));
    };
  }

  private static Optional<Fault> apiKey(ObjectNode document) {
    Optional<Fault> fault = Schemas.check(API_KEY, document);
    JsonNode spec = document.path("spec");
    if (fault.isPresent() || spec.has("sha256") != spec.has("spki")) {
      return fault;
    }
    return Optional.of(
        new Fault("/spec", "'spec' must have either 'spec.sha256' or 'spec.spki', and not both"));
  }
}
