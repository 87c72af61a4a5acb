// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.pairing;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.policy.Change;
import io.rhizome.node.policy.PolicyCodec;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.enrollment.TokenKey;
import io.rhizome.node.policy.json.PolicyJson;
import io.rhizome.node.policy.time.ExpiryClock;
import io.rhizome.v1.CodeInfo;
import io.rhizome.v1.CreateCodeRequest;
import io.rhizome.v1.GetCodeRequest;
import io.rhizome.v1.PairingServiceGrpc;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** The routes below {@code /admin/v1/pairing}, for the console. */
public record PairingEndpoints(
    AdminRoutes routes,
    Supplier<String> mesh,
    Supplier<PolicySnapshot> policy,
    LongSupplier wallMillis,
    Function<CreateCodeRequest, CompletableFuture<CodeInfo>> create,
    Function<String, CompletableFuture<CodeInfo>> withdraw) {
  public void add() {
    var service = PairingServiceGrpc.newStub(routes.local());
    routes.adminGet(
        "pairing/plan", routes.observe(query -> CompletableFuture.completedFuture(plan())));
    routes.adminPost("pairing/codes", routes.open(this::createCode));
    routes.adminPost("pairing/withdraw", routes.open(this::withdrawCode));
    routes.adminGet(
        "pairing/code",
        routes.observe(query ->
            routes.call(
                service::getCode,
                GetCodeRequest.newBuilder()
                    .setId(new RequestFields(query, "id").requiredText("id"))
                    .build())));
  }

  /** Returns new secrets, which are worthless until an operator has signed their changes. */
  private JsonNode plan() {
    PolicySnapshot now = policy.get();
    PairingOffer.Draft draft =
        PairingOffer.Draft.generate(
            ExpiryClock.nowMillis(wallMillis.getAsLong(), ExpiryClock.stampMillis(now)));
    ObjectNode root =
        JsonNodeFactory.instance
            .objectNode()
            .put("token_secret", HexFormat.of().formatHex(draft.tokenSecret().toByteArray()))
            .put("api_key", draft.apiKey());
    ArrayNode plans = root.putArray("plans");
    for (Change change : draft.changes()) {
      plans.add(PolicyJson.planOf(mesh.get(), now, List.of(change)));
    }
    return root;
  }

  private CompletableFuture<JsonNode> withdrawCode(ServiceRequestContext ctx, JsonNode body) {
    routes.requireProof(ctx);
    return withdraw
        .apply(new RequestFields(body, "id").requiredText("id"))
        .thenApply(MessageJson::of);
  }

  private CompletableFuture<JsonNode> createCode(ServiceRequestContext ctx, JsonNode body) {
    routes.requireProof(ctx);
    RequestFields fields = new RequestFields(body, "token_secret", "api_key", "proposals");
    CreateCodeRequest.Builder request =
        CreateCodeRequest.newBuilder()
            .setTokenSecret(ByteString.copyFrom(fields.hex("token_secret", TokenKey.SEED_BYTES)))
            .setApiKey(fields.requiredText("api_key"));
    for (JsonNode proposal : body.path("proposals")) {
      request.addProposals(ByteString.copyFrom(PolicyCodec.encode(PolicyJson.proposal(proposal))));
    }
    return create.apply(request.build()).thenApply(MessageJson::of);
  }
}
