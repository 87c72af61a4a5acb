// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.policy;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.cli.options.NodeChoice;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.certificates.CertifiedHosts;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.enrollment.EntryBody;
import io.rhizome.node.policy.enrollment.ProtectionBody;
import io.rhizome.node.policy.enrollment.RevokedBody;
import io.rhizome.node.policy.enrollment.SignatureHandover;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Suggestions;
import io.rhizome.v1.NodeInfo;
import java.security.PublicKey;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Maps between the ids of nodes, operators and API keys in policy and their names. */
public final class PolicyNames {
  /** The minimum length of an id prefix, as {@code rhizome node ls} prints it. */
  private static final int SHORTEST_ID = 8;

  private final PolicyView view;

  /** Every name that each resource has had, newest first. Includes deleted resources. */
  private final SortedMap<ResourceKey, Deque<String>> names = new TreeMap<>();

  public PolicyNames(PolicyView view) {
    this.view = view;
    view.image().records().stream()
        .flatMap(record -> record.changes().stream())
        .forEach(change -> add(change.key(), nameIn(change.key(), change.body())));
    view.snapshot()
        .resources()
        .values()
        .forEach(each -> add(each.key(), nameIn(each.key(), each.body())));
    // A node's configured name may differ from the name it was enrolled with.
    for (NodeInfo node : view.nodes()) {
      add(EnrollmentKind.NODE.key(node.getNodeId()), node.getLabelsOrDefault("name", ""));
    }
  }

  private void add(ResourceKey key, String name) {
    if (!name.isEmpty()) {
      names.computeIfAbsent(key, k -> new ArrayDeque<>()).addFirst(name);
    }
  }

  /** Returns the name in a resource body, or an empty string. */
  private static String nameIn(ResourceKey key, @Nullable String body) {
    if (body == null) {
      return "";
    }
    if (key.kind().equals(ApiKey.KIND)) {
      return ApiKey.parse(key.name(), body).name();
    }
    Optional<EnrollmentKind> kind = EnrollmentKind.of(key.kind());
    if (kind.isEmpty()) {
      return "";
    }
    return switch (kind.get()) {
      case NODE, OPERATOR -> EntryBody.parse(key, body).name();
      case REVOKED -> RevokedBody.parse(key, body).name();
      case TOKEN, MESH_KEY, FOUNDING, PROTECTION -> "";
    };
  }

  /** The public keys of the operators by id, with the revoked ones that policy still names. */
  public Map<String, PublicKey> operatorKeys() {
    Map<String, PublicKey> keys = new TreeMap<>();
    BiConsumer<ResourceKey, @Nullable String> add =
        (key, body) -> {
          if (body != null && key.kind().equals(EnrollmentKind.OPERATOR.text())) {
            keys.put(key.name(), EntryBody.parse(key, body).key());
          }
        };
    view.image().records().stream()
        .flatMap(record -> record.changes().stream())
        .forEach(change -> add.accept(change.key(), change.body()));
    view.snapshot().resources().values().forEach(each -> add.accept(each.key(), each.body()));
    Stream.of(
            view.formerKeys().stream(),
            ProtectionBody.in(view.snapshot()).stream()
                .flatMap(root -> root.operators().values().stream()),
            Handovers.in(view.snapshot()).map(SignatureHandover::key))
        .flatMap(some -> some)
        .forEach(key -> keys.put(NodeId.ofPublicKey(key.getEncoded()).toString(), key));
    return keys;
  }

  /** The newest name of a key; its id if it has none. */
  public String name(ResourceKey key) {
    Deque<String> known = names.get(key);
    return known == null ? key.name() : known.getFirst();
  }

  /** Returns {@code KIND/NAME}, replacing the long id of a node or operator by its name. */
  public String text(ResourceKey key) {
    return EnrollmentKind.of(key.kind()).isPresent()
        ? key.kind() + "/" + name(key)
        : key.toString();
  }

  /** The author of a change, such as {@code operator:alice} for {@code operator:ID}. */
  public String author(String author) {
    int colon = author.indexOf(':');
    return Stream.of(EnrollmentKind.OPERATOR, EnrollmentKind.NODE)
        .filter(kind -> author.substring(0, Math.max(colon, 0)).equalsIgnoreCase(kind.text()))
        .findFirst()
        .map(kind -> kind.key(author.substring(colon + 1)))
        .map(key ->
            author.substring(0, colon + 1)
                + (names.containsKey(key) ? name(key) : NodeChoice.shortId(key.name())))
        .orElse(author);
  }

  /**
   * Resolves {@code KIND/NAME}, where NAME is a name, id or id prefix. The resource need not exist.
   */
  public ResourceKey find(String text) {
    int slash = text.indexOf('/');
    if (slash < 0) {
      throw new ConfigException("'" + text + "' is not KIND/NAME, such as Model/digits");
    }
    String kind = requireKind(text.substring(0, slash));
    String name = text.substring(slash + 1);
    return find(kind, name).orElseGet(() -> new ResourceKey(kind, name));
  }

  /** Resolves a name, id or id prefix. Returns empty if nothing matches. */
  public Optional<ResourceKey> find(String kind, String text) {
    List<ResourceKey> ever = everCalled(kind, text);
    List<ResourceKey> now = ever.stream().filter(key -> view.find(key).isPresent()).toList();
    List<ResourceKey> found = now.isEmpty() ? ever : now;
    if (found.size() > 1) {
      throw new ConfigException(
          "more than one %s is or was called '%s'; pass an id: %s"
              .formatted(
                  kind,
                  text,
                  found.stream()
                      .map(key -> key.name() + " (" + name(key) + ")")
                      .collect(Collectors.joining(", "))));
    }
    return found.stream().findFirst();
  }

  /** Returns today's resources with that name, id or id prefix. */
  public List<Resource> present(String kind, String text) {
    return everCalled(kind, text).stream().map(view::find).flatMap(Optional::stream).toList();
  }

  private List<ResourceKey> everCalled(String kind, String text) {
    return names.entrySet().stream()
        .filter(each -> each.getKey().kind().equals(kind))
        .filter(each -> each.getValue().contains(text) || isIdPrefix(text, each.getKey().name()))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** The node or operator of that name or id; {@link ConfigException} if none is enrolled. */
  public Resource enrolled(EnrollmentKind kind, String text) {
    if (view.snapshot().list(kind.text()).isEmpty()) {
      throw new ConfigException(
          "the mesh is still being founded, which takes seconds after its first start; try again");
    }
    // Former keys may share a name, as after `node replace-key`. No id would enroll one of them.
    Optional<ResourceKey> key =
        present(kind.text(), text).isEmpty() ? Optional.empty() : find(kind.text(), text);
    return key.flatMap(view::find)
        .orElseThrow(() ->
            new ConfigException(
                "no %s '%s' is enrolled%s"
                    .formatted(
                        kind.text().toLowerCase(Locale.ROOT),
                        text,
                        Suggestions.suggestion(
                            "",
                            text,
                            view.snapshot().list(kind.text()).values().stream()
                                .map(entry -> name(entry.key()))
                                .toList()))));
  }

  private static boolean isIdPrefix(String text, String id) {
    return text.length() >= SHORTEST_ID && id.startsWith(text);
  }

  /** Returns the kind; {@link ConfigException} lists the kinds if policy has none of that name. */
  static String requireKind(String kind) {
    List<String> declared = Stream.of(Kind.values()).map(Kind::text).toList();
    List<String> internal =
        Stream.concat(
                Stream.of(ApiKey.KIND, ApplySet.KIND, NodeCertificate.KIND, CertifiedHosts.KIND),
                Stream.of(EnrollmentKind.values()).map(EnrollmentKind::text))
            .toList();
    List<String> all = Stream.concat(declared.stream(), internal.stream()).toList();
    if (all.contains(kind)) {
      return kind;
    }
    String near = Suggestions.of(kind, all).map(one -> "; did you mean '" + one + "'?").orElse(";");
    throw new ConfigException(
        "unknown kind '%s'%s kinds are %s".formatted(kind, near, String.join(", ", all)));
  }
}
