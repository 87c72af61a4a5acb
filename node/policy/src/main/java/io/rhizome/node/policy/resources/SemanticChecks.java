// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import com.fasterxml.jackson.databind.JsonNode;
import io.rhizome.node.base.outbound.Authorities;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.policy.resources.Schemas.Fault;
import io.rhizome.scheduler.routers.Routers;
import io.rhizome.text.Durations;
import io.rhizome.text.Suggestions;
import io.rhizome.text.YamlDocument;
import java.util.Optional;
import java.util.TreeSet;

/** Checks of documents that a schema cannot express. */
final class SemanticChecks {
  private static final int WHOLE = 100;

  private SemanticChecks() {}

  static Optional<Fault> check(Kind kind, JsonNode document) {
    JsonNode spec = document.path("spec");
    return switch (kind) {
      case MODEL -> fallback(document.path("name").asText(), spec).or(() -> model(spec));
      case ALERT -> AlertChecks.alert(spec);
      case RECEIVER -> AlertChecks.receiver(spec);
      case SILENCE -> AlertChecks.silence(spec);
      case PLACEMENT -> placement(spec);
      case ROUTE -> route(spec);
      case ROLLOUT -> rollout(spec);
      case UPGRADE -> upgrade(spec);
      case PIPELINE -> PipelineChecks.check(spec);
      case TENANT, MESH, SITE, UPGRADE_STEP -> Optional.empty();
    };
  }

  private static Optional<Fault> fallback(String name, JsonNode spec) {
    if (!spec.has("fallback")) {
      if (spec.has("fallbackAfter")) {
        return fault(
            "/spec/fallbackAfter", "has no effect without spec.fallback; list the models there");
      }
      return spec.has("versions") || !spec.path("model").asText(name).equals(name)
          ? Optional.empty()
          : fault("/spec", "'versions' is missing; list them, or give another model or a fallback");
    }
    String own = spec.path("model").asText(name);
    for (int i = 0; i < spec.path("fallback").size(); i++) {
      if (spec.path("fallback").path(i).asText().equals(own)) {
        return fault(
            "/spec/fallback/" + i,
            "'%s' is the first choice already; list only other models".formatted(own));
      }
    }
    return Optional.empty();
  }

  private static Optional<Fault> model(JsonNode spec) {
    JsonNode traffic = spec.path("traffic");
    if (traffic.isMissingNode()) {
      return Optional.empty();
    }
    TreeSet<Long> versions = new TreeSet<>();
    spec.path("versions").forEach(version -> versions.add(version.asLong()));
    int sum = 0;
    for (int i = 0; i < traffic.size(); i++) {
      long version = traffic.path(i).path("version").asLong();
      if (!versions.remove(version)) {
        return fault(
            "/spec/traffic/" + i + "/version",
            "%d is not one of spec.versions, or appears twice".formatted(version));
      }
      sum += traffic.path(i).path("percent").asInt();
    }
    return sum == WHOLE
        ? Optional.empty()
        : fault("/spec/traffic", "percents add up to %d, not to 100".formatted(sum));
  }

  private static Optional<Fault> placement(JsonNode spec) {
    try {
      if (spec.has("nodes")) {
        LabelExpression.parse(spec.path("nodes").asText());
      }
    } catch (IllegalArgumentException e) {
      return fault("/spec/nodes", String.valueOf(e.getMessage()));
    }
    JsonNode replicas = spec.path("replicas");
    if (replicas.has("per") && spec.path("mode").asText().equals("protect")) {
      return fault("/spec/replicas/per", "has no effect with mode protect; remove one of them");
    }
    int min = replicas.path("min").asInt(0);
    int max = replicas.path("max").asInt(Integer.MAX_VALUE);
    return min <= max
        ? PlacementSpec.checkOverrides(spec).or(() -> placementRule(spec))
        : fault("/spec/replicas/min", "%d is more than max, %d".formatted(min, max));
  }

  private static Optional<Fault> placementRule(JsonNode spec) {
    RouterSpec rule = RouterSpec.ofRule(spec);
    if (rule.name().isEmpty()) {
      return Optional.empty();
    }
    if (spec.path("mode").asText().equals("protect")) {
      return fault("/spec/rule", "has no effect with mode protect; remove one of them");
    }
    try {
      var _ = KnownRules.get().placers().create(rule.name(), rule.parameters());
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return fault("/spec/rule", String.valueOf(e.getMessage()));
    }
  }

  private static Optional<Fault> rollout(JsonNode spec) {
    long to = spec.path("to").asLong();
    if (to == spec.path("from").asLong()) {
      return fault("/spec/to", "%d is also spec.from; name the new version".formatted(to));
    }
    return waves(spec);
  }

  private static Optional<Fault> upgrade(JsonNode spec) {
    String trial = spec.path("trial").asText("5m");
    if (Durations.parse(trial)
        .filter(time -> time.toSeconds() >= 10 && time.toSeconds() <= 3600)
        .isEmpty()) {
      return fault("/spec/trial", "must be from 10s to 1h, not " + trial);
    }
    JsonNode releases = spec.path("releases");
    if (releases.valueStream().map(release -> release.path("platform")).distinct().count()
        < releases.size()) {
      return fault("/spec/releases", "a platform is listed twice; keep one release for each");
    }
    return waves(spec);
  }

  private static Optional<Fault> waves(JsonNode spec) {
    TreeSet<String> sites = new TreeSet<>();
    for (int i = 0; i < spec.path("waves").size(); i++) {
      JsonNode wave = spec.path("waves").path(i);
      if (wave.isEmpty()) {
        return fault("/spec/waves/" + i, "the wave is empty; give it sites, a share, or both");
      }
      for (JsonNode site : wave.path("sites")) {
        if (!wave.has("share") && !sites.add(site.asText())) {
          return fault(
              "/spec/waves/" + i + "/sites",
              "site '%s' is listed twice; keep it in one wave".formatted(site.asText()));
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<Fault> route(JsonNode spec) {
    JsonNode zones = spec.path("residencyZones");
    long encrypted =
        zones.valueStream().filter(zone -> zone.asText().startsWith(Places.ENCRYPTED_ZONE)).count();
    if (encrypted > 0 && encrypted < zones.size()) {
      return fault(
          "/spec/residencyZones",
          "write '" + Places.ENCRYPTED_ZONE + "' before all zones or before none");
    }
    RouterSpec router = RouterSpec.of(spec);
    if (router.name().isEmpty()) {
      return Optional.empty();
    }
    Routers known = KnownRules.get().routers();
    if (!known.names().contains(router.name())) {
      return fault(
          "/spec/router/name",
          "there is no router '%s'%s (for your own, give --plugin JAR to this command and to any nodes)"
              .formatted(router.name(), Suggestions.suggestion("", router.name(), known.names())));
    }
    try {
      var _ = known.create(router.name(), router.parameters());
      return Optional.empty();
    } catch (IllegalArgumentException e) {
      return fault("/spec/router", String.valueOf(e.getMessage()));
    }
  }

  static Optional<Fault> fault(String pointer, String message) {
    return Optional.of(new Fault(pointer, "'" + YamlDocument.dotted(pointer) + "': " + message));
  }

  /** Checks the {@code ca} of a server, whose address must have the scheme for TLS. */
  static Optional<Fault> ca(String at, JsonNode server, String addressField, String scheme) {
    if (!server.has("ca")) {
      return Optional.empty();
    }
    if (server.has(addressField)
        && !server.path(addressField).asText().startsWith(scheme + "://")) {
      return fault(at + "/ca", "needs an " + scheme + ":// address");
    }
    return Authorities.isCa(server.path("ca").asText())
        ? Optional.empty()
        : fault(at + "/ca", "must be the text of PEM certificates, without a private key");
  }
}
