// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.ResourceKey;
import io.rhizome.node.policy.certificates.NodeCertificate;
import io.rhizome.node.policy.enrollment.EnrollmentKind;
import io.rhizome.node.policy.resources.Kind;
import io.rhizome.node.policy.resources.PolicyErrors;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The routes that only the console uses.
 *
 * @param authority reads {@code ca.pem}, or returns an empty text; may block
 */
public record ConsoleEndpoints(
    WaitingSignIns signIns,
    Supplier<String> mesh,
    PolicyStore policy,
    Supplier<MembershipView> members,
    Supplier<String> authority) {
  /** The length of a sign-in's id, a SHA-256. */
  static final int ID_BYTES = 32;

  public void addTo(AdminRoutes routes) {
    routes.adminGet(
        "console",
        routes.observe(query -> CompletableFuture.supplyAsync(this::describe, routes.blocking())));
    // The id is as secret as the link, so this route needs no key.
    routes.adminPost(
        "console/sign-in",
        routes.open((ctx, body) -> CompletableFuture.completedFuture(takeSignIn(body))));
    routes.adminGet(
        "nodes/{node}/removal",
        routes.guarded(
            Permission.READ_POLICY, (ctx, query) -> planRemoval(AdminRoutes.nodeInPath(ctx))));
  }

  /** Lists the kinds of which policy has a document, and adds the certificate for clients. */
  private JsonNode describe() {
    PolicySnapshot now = policy.snapshot();
    ObjectNode root = JsonNodeFactory.instance.objectNode().put("authority", authority.get());
    ArrayNode kinds = root.putArray("kinds");
    Arrays.stream(Kind.values())
        .map(Kind::text)
        .filter(kind -> !now.list(kind).isEmpty())
        .forEach(kinds::add);
    return root;
  }

  private JsonNode takeSignIn(JsonNode body) {
    ByteString sealed =
        signIns
            .take(ByteString.copyFrom(new RequestFields(body, "id").hex("id", ID_BYTES)))
            .orElseThrow(() ->
                Status.NOT_FOUND
                    .withDescription(
                        "this link was used before, is older than %d minutes or than this node's start, or is for another node; run `rhizome console` for a new one"
                            .formatted(WaitingSignIns.KEPT.toMinutes()))
                    .asRuntimeException());
    return JsonNodeFactory.instance
        .objectNode()
        .put("sealed", HexFormat.of().formatHex(sealed.toByteArray()));
  }

  private CompletableFuture<JsonNode> planRemoval(NodeId node) {
    return policy
        .snapshotWith(NodeCertificate.key(node))
        .thenCompose(known -> withEnrollment(known, EnrollmentKind.NODE.key(node)))
        .<JsonNode>handle((known, failure) -> {
          if (failure != null) {
            throw PolicyErrors.toStatus(failure);
          }
          return new NodeRemoval(mesh.get(), known, policy.status().voters(), members.get())
              .plan(node);
        })
        .toCompletableFuture();
  }

  private CompletionStage<PolicySnapshot> withEnrollment(PolicySnapshot known, ResourceKey key) {
    return known.lacksFarNodes() && !known.resources().containsKey(key)
        ? policy.snapshotWith(key).thenApply(found -> known.with(key, found.resources().get(key)))
        : CompletableFuture.completedFuture(known);
  }
}
