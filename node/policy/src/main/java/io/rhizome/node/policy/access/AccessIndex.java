// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.access;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.gossip.Bytes;
import io.rhizome.node.base.text.Glob;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.text.Durations;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client access rules, parsed once per policy change instead of per request. Immutable.
 *
 * @param keys API keys by id
 * @param certificates certificate-based keys by public key hash
 * @param tenants tenant rules by name
 * @param meshes the rules of each Mesh resource; the strictest applies
 * @param routes the routes that limit policy age, by name
 * @param combined what each request needs of {@code meshes} and {@code routes}
 * @param stampMillis the newest record's timestamp, see {@link ExpiryClock}
 */
record AccessIndex(
    Map<String, ApiKey> keys,
    Map<Bytes, ApiKey> certificates,
    Map<String, TenantRules> tenants,
    Map<String, MeshRules> meshes,
    Map<String, AgeRule> routes,
    Combined combined,
    long stampMillis) {
  static final AccessIndex EMPTY =
      new AccessIndex(
          Map.of(), Map.of(), Map.of(), Map.of(), Map.of(), Combined.of(List.of(), List.of()), 0);

  private static final Logger log = LoggerFactory.getLogger(AccessIndex.class);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String TENANT = "Tenant";
  private static final String MESH = "Mesh";
  private static final String ROUTE = "Route";

  /**
   * The rules of a Mesh resource.
   *
   * @param clients {@code open}, {@code keys} or empty; an unknown value counts as {@code keys}
   * @param maxAgeNanos the maximum policy age; {@link Long#MAX_VALUE} for no limit
   */
  record MeshRules(String clients, long maxAgeNanos) {
    /** The rules that stand in for an unreadable resource. */
    static final MeshRules STRICT = new MeshRules("keys", Long.MAX_VALUE);
  }

  /** The maximum policy age for models that match a pattern. */
  record AgeRule(Pattern models, long maxAgeNanos) {}

  /**
   * The rules of all Mesh and Route resources together.
   *
   * @param needsKeys true if a Mesh resource requires keys
   * @param isOpen true if a Mesh resource lets in clients without keys
   * @param maxAgeNanos the lowest limit that a Mesh resource sets on the age of policy
   */
  record Combined(boolean needsKeys, boolean isOpen, long maxAgeNanos, List<AgeRule> ageRules) {
    static Combined of(Collection<MeshRules> meshes, Collection<AgeRule> routes) {
      List<String> clients = meshes.stream().map(MeshRules::clients).toList();
      return new Combined(
          clients.stream().anyMatch(rule -> !rule.isEmpty() && !rule.equals("open")),
          clients.contains("open"),
          meshes.stream().mapToLong(MeshRules::maxAgeNanos).min().orElse(Long.MAX_VALUE),
          List.copyOf(routes));
    }
  }

  AccessIndex {
    keys = Collections.unmodifiableMap(keys);
    certificates = Collections.unmodifiableMap(certificates);
    tenants = Collections.unmodifiableMap(tenants);
    meshes = Collections.unmodifiableMap(meshes);
    routes = Collections.unmodifiableMap(routes);
  }

  static AccessIndex of(PolicySnapshot policy) {
    List<Change> puts = new ArrayList<>();
    for (Resource resource : policy.resources().values()) {
      puts.add(Change.put(resource.key(), resource.body(), Change.ANY));
    }
    return EMPTY.with(puts, ExpiryClock.stampMillis(policy));
  }

  AccessIndex with(PolicyRecord record) {
    return with(record.changes(), record.stampMillis());
  }

  private AccessIndex with(List<Change> changes, long stamp) {
    if (changes.stream().noneMatch(change -> concerns(change.key()))) {
      return new AccessIndex(keys, certificates, tenants, meshes, routes, combined, stamp);
    }
    Map<String, ApiKey> nextKeys = new HashMap<>(keys);
    Map<String, TenantRules> nextTenants = new HashMap<>(tenants);
    Map<String, MeshRules> nextMeshes = new HashMap<>(meshes);
    Map<String, AgeRule> nextRoutes = new HashMap<>(routes);
    for (Change change : changes) {
      switch (change.key().kind()) {
        case ApiKey.KIND -> apply(change, nextKeys, null, AccessIndex::key);
        case TENANT -> apply(change, nextTenants, null, (name, body) -> TenantRules.of(json(body)));
        case MESH -> apply(change, nextMeshes, MeshRules.STRICT, (name, body) -> mesh(json(body)));
        case ROUTE -> apply(change, nextRoutes, null, (name, body) -> ageRule(json(body)));
        default -> {
          // Other kinds do not affect access.
        }
      }
    }
    return new AccessIndex(
        nextKeys,
        byCertificate(nextKeys),
        nextTenants,
        nextMeshes,
        nextRoutes,
        Combined.of(nextMeshes.values(), nextRoutes.values()),
        stamp);
  }

  private static Map<Bytes, ApiKey> byCertificate(Map<String, ApiKey> keys) {
    Map<Bytes, ApiKey> found = new HashMap<>();
    for (ApiKey key : keys.values()) {
      if (key.by() == ApiKey.AuthMethod.CERTIFICATE) {
        // If two keys share a certificate, every node must pick the same key.
        found.merge(key.hash(), key, (a, b) -> a.id().compareTo(b.id()) < 0 ? a : b);
      }
    }
    return found;
  }

  private static boolean concerns(ResourceKey key) {
    return List.of(ApiKey.KIND, TENANT, MESH, ROUTE).contains(key.kind());
  }

  /** Parses a body. Returns null if it has no rule; throws if its format is unknown. */
  private interface BodyParser<T> {
    @Nullable T read(String name, String body);
  }

  /**
   * Applies a change to one resource.
   *
   * @param fallback the restrictive fallback for an unreadable body that has no previous value
   */
  private static <T> void apply(
      Change change, Map<String, T> all, @Nullable T fallback, BodyParser<T> parser) {
    String name = change.key().name();
    String body = change.body();
    T read;
    try {
      read = body == null ? null : parser.read(name, body);
    } catch (RuntimeException e) {
      read = all.getOrDefault(name, fallback);
      log.warn(
          "{} cannot be read by this release; {}: {}",
          change.key(),
          all.containsKey(name) ? "its previous version stays in effect" : "it allows nothing",
          e.toString());
    }
    if (read == null) {
      all.remove(name);
    } else {
      all.put(name, read);
    }
  }

  private static @Nullable ApiKey key(String id, String body) {
    try {
      return ApiKey.parse(id, body);
    } catch (IllegalArgumentException e) {
      log.warn("API key {} is unreadable and grants no access: {}", id, e.getMessage());
      return null;
    }
  }

  private static MeshRules mesh(JsonNode spec) {
    return new MeshRules(
        spec.path("clients").asText(""), nanos(spec.path("policy").path("maxAge")));
  }

  private static @Nullable AgeRule ageRule(JsonNode spec) {
    JsonNode maxAge = spec.path("maxPolicyAge");
    return maxAge.isMissingNode()
        ? null
        : new AgeRule(Glob.compile(spec.path("models").asText()), nanos(maxAge));
  }

  private static long nanos(JsonNode duration) {
    return duration.isMissingNode()
        ? Long.MAX_VALUE
        : Durations.parse(duration.asText())
            .map(TimeUnit.NANOSECONDS::convert)
            .orElseThrow(() -> new IllegalArgumentException("invalid duration: " + duration));
  }

  private static JsonNode json(String body) {
    try {
      return JSON.readTree(body);
    } catch (JsonProcessingException e) {
      throw new IllegalStateException("policy holds JSON only", e);
    }
  }

  /** Returns whether clients need a key; {@code byDefault} applies if policy sets nothing. */
  boolean keysRequired(boolean byDefault) {
    return combined.needsKeys() || (byDefault && !combined.isOpen());
  }

  Optional<TenantRules> tenant(String name) {
    return Optional.ofNullable(tenants.get(name));
  }

  /** The lowest maximum policy age of any model; {@link Long#MAX_VALUE} for none. */
  long strictestMaxAgeNanos() {
    return routes.values().stream()
        .mapToLong(AgeRule::maxAgeNanos)
        .reduce(maxAgeNanos(List.of()), Math::min);
  }

  /** The maximum policy age for a model of these names; {@link Long#MAX_VALUE} for any. */
  long maxAgeNanos(List<String> names) {
    long least = combined.maxAgeNanos();
    for (AgeRule route : combined.ageRules()) {
      if (route.maxAgeNanos() < least && Glob.matchesAny(route.models(), names)) {
        least = route.maxAgeNanos();
      }
    }
    return least;
  }
}
