// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.grpc.Channel;
import io.grpc.Status;
import io.rhizome.mesh.v1.GetPipelineFrameRequest;
import io.rhizome.mesh.v1.PipelineFrame;
import io.rhizome.node.base.text.MessageJson;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.mesh.feature.AdminRoutes;
import io.rhizome.node.mesh.feature.Permission;
import io.rhizome.node.mesh.feature.RequestFields;
import io.rhizome.node.policy.access.Role;
import io.rhizome.node.serving.ports.rest.AdminCalls;
import io.rhizome.node.serving.ports.rest.RestGuard;
import io.rhizome.v1.DiscardBacklogsRequest;
import io.rhizome.v1.ListBacklogsRequest;
import io.rhizome.v1.ListPipelinesResponse;
import io.rhizome.v1.PipelineServiceGrpc;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * The REST routes of pipelines.
 *
 * @param list lists all pipelines
 * @param frames finds a pipeline's frame; its second argument is true for a viewer
 */
public record PipelineEndpoints(
    AdminRoutes routes,
    Supplier<CompletableFuture<ListPipelinesResponse>> list,
    BiFunction<GetPipelineFrameRequest, Boolean, CompletableFuture<PipelineFrame>> frames) {

  public void add() {
    routes.adminGet("pipelines", routes.observe(query -> list.get().thenApply(MessageJson::of)));
    routes.adminGet("pipelines/{name}/frame", routes.guarded(Permission.OBSERVE, this::frame));
    // An operator's signature authorizes these calls.
    routes.adminPost("nodes/{node}/backlogs", routes.open(this::listBacklogs));
    routes.adminPost("nodes/{node}/discard", routes.open(this::discard));
  }

  private CompletableFuture<JsonNode> listBacklogs(ServiceRequestContext ctx, JsonNode body) {
    ListBacklogsRequest request =
        ListBacklogsRequest.newBuilder()
            .setNodeId(new RequestFields(body, "node_id").text("node_id"))
            .build();
    Channel node = routes.withProof(ctx, PipelineServiceGrpc.getListBacklogsMethod(), request);
    return routes.call(PipelineServiceGrpc.newStub(node)::listBacklogs, request);
  }

  private CompletableFuture<JsonNode> discard(ServiceRequestContext ctx, JsonNode body) {
    RequestFields fields = new RequestFields(body, "pipeline", "sink", "dry_run");
    DiscardBacklogsRequest request =
        DiscardBacklogsRequest.newBuilder()
            .setPipeline(fields.requiredText("pipeline"))
            .setSink(fields.text("sink"))
            .setDryRun(fields.flag("dry_run"))
            .build();
    Channel node = routes.withProof(ctx, PipelineServiceGrpc.getDiscardBacklogsMethod(), request);
    return routes.call(PipelineServiceGrpc.newStub(node)::discardBacklogs, request);
  }

  /** A port that needs no keys still shows no frames without one. */
  private CompletableFuture<JsonNode> frame(ServiceRequestContext ctx, JsonNode query) {
    boolean operator = AdminCalls.hasProof(ctx);
    if (!operator && RestGuard.caller(ctx).role() != Role.VIEWER) {
      throw Status.UNAUTHENTICATED
          .withDescription("frames need an operator's proof or a viewer's API key")
          .asRuntimeException();
    }
    long number = RequestFields.lenient(query, "number").whole("number");
    GetPipelineFrameRequest request =
        GetPipelineFrameRequest.newBuilder()
            .setName(String.valueOf(ctx.pathParam("name")))
            .setNumber(number)
            .build();
    return frames
        .apply(request, !operator)
        .thenApplyAsync(frame -> toJson(frame, number), routes.blocking());
  }

  private static JsonNode toJson(PipelineFrame frame, long number) {
    if (frame.getImage().isEmpty()) {
      throw Status.NOT_FOUND
          .withDescription(
              number == 0
                  ? "the pipeline has had no image since its node started; wait for one, unless its file has ended"
                  : "frame %d is no longer kept; choose a later one".formatted(number))
          .asRuntimeException();
    }
    MediaFormat format =
        MediaFormat.of(frame.getImage().asReadOnlyByteBuffer()).orElse(MediaFormat.JPEG);
    ObjectNode json = JsonNodeFactory.instance.objectNode();
    ObjectNode kept = json.putObject("kept");
    frame
        .getKeptMap()
        .forEach((each, result) -> kept.putRawValue(each.toString(), new RawValue(result)));
    return json.put("media_type", format.imageType())
        .put("image", frame.getImage().toByteArray())
        .putRawValue("result", new RawValue(frame.getResult()));
  }
}
