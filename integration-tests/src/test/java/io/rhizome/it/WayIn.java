// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import static io.rhizome.it.GuardedNode.authorization;
import static io.rhizome.it.WorstBodies.with;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.rhizome.it.GuardedNode.Answer;
import io.rhizome.it.GuardedNode.Reply;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelStreamInferResponse;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.JobSpec;
import io.rhizome.v1.SubmitJobRequest;
import java.util.List;
import java.util.Map;
import org.zeromq.SocketType;
import org.zeromq.ZContext;
import org.zeromq.ZMQ;

/**
 * One way to have a node run a model.
 *
 * @param entry the route as in {@code /openapi.json}, or the full name of the gRPC method
 * @param form tells apart the ways that share an entry
 */
record WayIn(String entry, String form, String model, Sender sender) {
  /** The status of a refusal that comes within a stream or a job, and so has only a text. */
  static final int WITHIN = 0;

  /** The entry of Frigate's port, which is neither a route nor a method. */
  static final String FRIGATE = "ZeroMQ";

  /** The entry of a pipeline that reads its inputs itself. */
  static final String SOURCE = "a pipeline's source";

  private static final String SUBMIT = "POST /v1/jobs";

  /** Sends one request and waits for its end. A gRPC status is returned as its HTTP status. */
  interface Sender {
    Answer send(GuardedNode node, String key, Map<String, String> headers) throws Exception;
  }

  static WayIn rest(String route, String form, String model, Map<String, String> own, String body) {
    String path =
        route
            .substring("POST ".length())
            .replace("{model}", model)
            .replace("{version}", "1")
            .replace("{path}", "responses");
    return new WayIn(
        route,
        form,
        model,
        (node, key, headers) ->
            node.send(
                "POST", path, with(with(own, headers), authorization(key)), body.getBytes(UTF_8)));
  }

  /** Returns this way for a name that stands for another model. */
  WayIn running(String other) {
    return new WayIn(entry, form, other, sender);
  }

  static WayIn grpc(ModelInferRequest request) {
    MethodDescriptor<?, ?> method = GRPCInferenceServiceGrpc.getModelInferMethod();
    return new WayIn(
        method.getFullMethodName(),
        "",
        request.getModelName(),
        (node, key, headers) -> answer(call(node, method, key, headers, request.toByteArray())));
  }

  static WayIn stream(ModelInferRequest request) {
    MethodDescriptor<?, ?> method = GRPCInferenceServiceGrpc.getModelStreamInferMethod();
    return new WayIn(
        method.getFullMethodName(),
        "",
        request.getModelName(),
        (node, key, headers) -> {
          Reply reply = call(node, method, key, headers, request.toByteArray());
          String error = ModelStreamInferResponse.parseFrom(reply.message()).getErrorMessage();
          return error.isEmpty() ? answer(reply) : new Answer(WITHIN, error);
        });
  }

  /** Sends a frame of one pixel as Frigate does. The key becomes the node's secret. */
  static WayIn frigate() {
    return new WayIn(
        FRIGATE,
        "",
        GuardedNode.FINDER,
        (node, key, headers) -> {
          try (ZContext context = new ZContext()) {
            ZMQ.Socket socket = context.createSocket(SocketType.REQ);
            socket.setReceiveTimeOut((int) GuardedNode.LIMIT.toMillis());
            socket.connect(node.frigateEndpoint(key));
            socket.sendMore("{\"shape\":[1,1,1,3],\"dtype\":\"uint8\"}");
            socket.send(new byte[3]);
            String header = socket.recvStr();
            return new Answer(header.contains("error") ? WITHIN : 200, header);
          }
        });
  }

  static WayIn restJob(String form, String model, String line) {
    return new WayIn(
        SUBMIT,
        form,
        model,
        (node, key, headers) -> {
          String id = node.newJobId();
          String path = "/v1/jobs?model=" + model + "&id=" + id;
          Answer accepted =
              node.send("POST", path, with(headers, authorization(key)), line.getBytes(UTF_8));
          return accepted.status() == 200 ? outcome(node, id, key) : accepted;
        });
  }

  static WayIn grpcJob(ModelInferRequest item) {
    MethodDescriptor<?, ?> method = JobServiceGrpc.getSubmitJobMethod();
    return new WayIn(
        method.getFullMethodName(),
        "",
        item.getModelName(),
        (node, key, headers) -> {
          String id = node.newJobId();
          JobSpec spec = JobSpec.newBuilder().setId(id).setModel(item.getModelName()).build();
          Reply reply =
              call(
                  node,
                  method,
                  key,
                  headers,
                  SubmitJobRequest.newBuilder().setSpec(spec).build().toByteArray(),
                  SubmitJobRequest.newBuilder().setItem(item).build().toByteArray());
          return reply.status().isOk() ? outcome(node, id, key) : answer(reply);
        });
  }

  /** Returns the result of a job's only item. A job that waits is cancelled. */
  private static Answer outcome(GuardedNode node, String id, String key) throws Exception {
    JsonNode job = node.awaitProgress(id, key);
    if (job.path("done").asInt() + job.path("failed").asInt() == 0) {
      node.send("POST", "/v1/jobs/" + id + "/cancel", authorization(key), new byte[0]);
      return new Answer(WITHIN, job.path("waiting").toString());
    }
    String result = node.get("/v1/jobs/" + id + "/results", key).text();
    return new Answer(job.path("failed").asInt() == 0 ? 200 : WITHIN, result);
  }

  private static Reply call(
      GuardedNode node,
      MethodDescriptor<?, ?> method,
      String key,
      Map<String, String> headers,
      byte[]... messages) {
    return GuardedNode.call(
        node.channel(with(headers, authorization(key))),
        method,
        CallOptions.DEFAULT,
        List.of(messages));
  }

  private static Answer answer(Reply reply) {
    Status status = reply.status();
    int http =
        switch (status.getCode()) {
          case OK -> 200;
          case UNAUTHENTICATED -> 401;
          case PERMISSION_DENIED -> 403;
          case RESOURCE_EXHAUSTED -> 429;
          default -> 500;
        };
    return new Answer(http, status.toString());
  }

  boolean isJob() {
    return entry.equals(SUBMIT) || entry.startsWith(JobServiceGrpc.SERVICE_NAME);
  }

  @Override
  public String toString() {
    return entry + " to " + model + (form.isEmpty() ? "" : ", " + form);
  }
}
