// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.json;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Bytes;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyRecord;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Proof;
import io.rhizome.node.policy.Proposal;
import io.rhizome.node.policy.ProposalId;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.access.ApiKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.fleet.ApplyWarnings;
import io.rhizome.node.policy.fleet.FleetNode;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PlannedChange;
import io.rhizome.node.policy.resources.ResourceDocument;
import io.rhizome.node.policy.resources.ResourceYaml;
import io.rhizome.node.policy.resources.RolloutSpec;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The JSON forms of policy on the REST API. Responses contain only the kinds that users declare, so
 * no tokens or enrollments; API keys have a list of their own. Invalid input causes an {@link
 * IllegalArgumentException}.
 */
public final class PolicyJson {
  static final int MAX_PAGE_RECORDS = 100;
  private static final int MAX_PAGE_CHARS = 1 << 20;
  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;

  /** The kinds that a proposal may change besides the declared ones: keys, pairings, removals. */
  private static final Set<String> UNDECLARED_KINDS =
      Set.of(
          ApiKey.KIND,
          NodeCertificate.KIND,
          EnrollmentKind.NODE.text(),
          EnrollmentKind.REVOKED.text(),
          EnrollmentKind.TOKEN.text(),
          EnrollmentKind.MESH_KEY.text());

  private PolicyJson() {}

  /** Lists the current resources. */
  public static ObjectNode resources(String mesh, PolicySnapshot policy) {
    ObjectNode root = NODES.objectNode().put("mesh", mesh).put("version", policy.version());
    ArrayNode resources = root.putArray("resources");
    for (Resource resource : policy.resources().values()) {
      if (isDeclared(resource.key())) {
        resources.add(
            document(resource.key(), resource.body())
                .put("version", resource.version())
                .put("author", resource.author())
                .put("stamp_millis", resource.stampMillis()));
      }
    }
    return root;
  }

  /** Lists the API keys without their hashes. */
  public static ObjectNode apiKeys(String mesh, PolicySnapshot policy) {
    ObjectNode root = NODES.objectNode().put("mesh", mesh).put("version", policy.version());
    ArrayNode keys = root.putArray("keys");
    for (Resource resource : policy.list(ApiKey.KIND).values()) {
      ApiKey key = ApiKey.parse(resource.key().name(), resource.body());
      keys.addObject()
          .put("id", key.id())
          .put("name", key.name())
          .put("tenant", key.tenant())
          .put("role", key.role().toString())
          .put("origin", key.origin())
          .put("expires_millis", key.expiresMillis() == ApiKey.NEVER ? 0 : key.expiresMillis())
          .put("version", resource.version());
    }
    return root;
  }

  /** Returns a page of the retained changes that match a query, newest first. */
  public static ObjectNode history(List<PolicyRecord> records, JsonNode query) {
    RequestFields fields = new RequestFields(query, "kind", "name", "before");
    String kind = fields.text("kind").isEmpty() ? "" : Kind.parse(fields.text("kind")).text();
    String name = fields.text("name");
    long before = fields.whole("before");
    Predicate<ResourceKey> wanted =
        key ->
            isDeclared(key)
                && (kind.isEmpty() || kind.equals(key.kind()))
                && (name.isEmpty() || name.equals(key.name()));
    ObjectNode root = NODES.objectNode().put("more", false);
    ArrayNode page = root.putArray("records");
    int chars = 0;
    for (int i = records.size() - 1; i >= 0; i--) {
      PolicyRecord record = records.get(i);
      List<Change> changes =
          record.changes().stream().filter(change -> wanted.test(change.key())).toList();
      if (changes.isEmpty() || (before > 0 && record.version() >= before)) {
        continue;
      }
      if (page.size() == MAX_PAGE_RECORDS || chars > MAX_PAGE_CHARS) {
        return root.put("more", true);
      }
      ArrayNode described =
          page.addObject()
              .put("version", record.version())
              .put("author", record.author())
              .put("stamp_millis", record.stampMillis())
              .putArray("changes");
      for (Change change : changes) {
        described.add(change(change, lastBody(records.subList(0, i), change.key())));
      }
      chars += described.toString().length();
    }
    return root;
  }

  private static @Nullable String lastBody(List<PolicyRecord> records, ResourceKey key) {
    for (int i = records.size() - 1; i >= 0; i--) {
      for (Change change : records.get(i).changes()) {
        if (change.key().equals(key)) {
          return change.body();
        }
      }
    }
    return null;
  }

  /** Validates the YAML documents of a request and lists the changes that would apply them. */
  public static ObjectNode plan(
      String mesh, PolicySnapshot policy, JsonNode request, List<FleetNode> nodes) {
    List<ResourceDocument> documents =
        ResourceYaml.parse("yaml", new RequestFields(request, "yaml").requiredText("yaml"));
    ResourceDocument.requireDistinct(documents);
    return plan(mesh, policy, documents, nodes);
  }

  /** Lists the changes that would apply documents, and their warnings. */
  public static ObjectNode plan(
      String mesh, PolicySnapshot policy, List<ResourceDocument> documents, List<FleetNode> nodes) {
    ObjectNode root = NODES.objectNode().put("mesh", mesh).put("basis", policy.version());
    RolloutSpec.requireRoom(
        documents.stream().map(each -> PlannedChange.of(each, policy).change()).toList(), policy);
    ArrayNode changes = root.putArray("changes");
    ApplyWarnings.of(documents, policy, nodes)
        .forEach(warning -> root.withArrayProperty("warnings").add(warning));
    for (ResourceDocument document : documents) {
      PlannedChange planned = PlannedChange.of(document, policy);
      changes.add(
          change(planned.change(), planned.old().map(Resource::body).orElse(null))
              .put("expected", planned.change().expected())
              .put("effect", planned.effect().text()));
    }
    return root;
  }

  /** Lists changes for an operator to sign, in the form that {@link #proposal} reads. */
  public static ObjectNode planOf(String mesh, PolicySnapshot policy, List<Change> changes) {
    ObjectNode root = NODES.objectNode().put("mesh", mesh).put("basis", policy.version());
    ArrayNode list = root.putArray("changes");
    for (Change change : changes) {
      list.addObject()
          .put("kind", change.key().kind())
          .put("name", change.key().name())
          .put("expected", change.expected())
          .put("body", change.body());
    }
    return root;
  }

  /**
   * Parses an operator's proposal. Does not verify its signature. Ignores the warnings of a plan,
   * which clients send back with their signature.
   */
  public static Proposal proposal(JsonNode request) {
    RequestFields fields =
        new RequestFields(
            request,
            "id",
            "mesh",
            "basis",
            "changes",
            "operator",
            "signature",
            "warnings",
            "force",
            "replace_vectors");
    ByteBuffer id = ByteBuffer.wrap(fields.hex("id", 2 * Long.BYTES));
    return new Proposal(
        new ProposalId(id.getLong(), id.getLong()),
        fields.requiredText("mesh"),
        fields.whole("basis"),
        fields.objects("changes", "kind", "name", "expected", "body").stream()
            .map(PolicyJson::parseChange)
            .toList(),
        new Proof(
            Proof.By.OPERATOR,
            NodeId.of(fields.hex("operator", NodeId.BYTES)).toString(),
            Bytes.EMPTY,
            Bytes.of(fields.signature("signature"))));
  }

  private static Change parseChange(RequestFields fields) {
    String body = fields.text("body");
    String kind = fields.requiredText("kind");
    return new Change(
        new ResourceKey(
            UNDECLARED_KINDS.contains(kind) ? kind : Kind.parse(kind).text(),
            fields.requiredText("name")),
        body.isEmpty() ? null : body,
        fields.whole("expected"));
  }

  private static boolean isDeclared(ResourceKey key) {
    return Kind.of(key.kind()).isPresent();
  }

  private static ObjectNode change(Change change, @Nullable String previousBody) {
    return document(change.key(), change.body())
        .put("previous_yaml", yaml(change.key(), previousBody));
  }

  private static ObjectNode document(ResourceKey key, @Nullable String body) {
    return NODES
        .objectNode()
        .put("kind", key.kind())
        .put("name", key.name())
        .put("body", body)
        .put("yaml", yaml(key, body));
  }

  private static @Nullable String yaml(ResourceKey key, @Nullable String body) {
    return body == null ? null : ResourceYaml.print(key, OptionalLong.empty(), body);
  }
}
