// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.faults;

import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.rhizome.it.NodeProcess;
import io.rhizome.node.protocol.RawMessages;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.v1.JobInfo;
import io.rhizome.v1.JobRequest;
import io.rhizome.v1.JobServiceGrpc;
import io.rhizome.v1.ReadResultsRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Requests that use as much of a node's memory as its limits allow. Each returns its final status.
 */
final class LargeCalls {
  /** The largest tensor: request.maxBytes, 16 MiB, less a little for names. */
  private static final int ELEMENTS = (16 << 20) / Float.BYTES - 1_000;

  private static final Duration LIMIT = Duration.ofSeconds(50);

  private final NodeProcess node;
  private final ManagedChannel channel;
  private final byte[] tensor = new byte[ELEMENTS * Float.BYTES];
  private final byte[] json = json(ELEMENTS);
  private final byte[] request = request();

  /** Calls to a node that serves the model {@code echo}. */
  LargeCalls(NodeProcess node, ManagedChannel channel) {
    this.node = node;
    this.channel = channel;
  }

  private static byte[] json(int elements) {
    String text =
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[%d],\"data\":[%s0]}]}\n"
            .formatted(elements, "0,".repeat(elements - 1));
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private byte[] request() {
    return ModelInferRequest.newBuilder()
        .setModelName("echo")
        .addInputs(
            InferInputTensor.newBuilder().setName("x").setDatatype("FP32").addShape(ELEMENTS))
        .addRawInputContents(UnsafeByteOperations.unsafeWrap(tensor))
        .build()
        .toByteArray();
  }

  /** A request with a binary tensor, whose answer comes as JSON. */
  String inferWithJsonAnswer() throws IOException {
    String head =
        "{\"inputs\":[{\"name\":\"x\",\"datatype\":\"FP32\",\"shape\":[%d],\"parameters\":{\"binary_data_size\":%d}}]}"
            .formatted(ELEMENTS, tensor.length);
    HttpURLConnection http = open("/v2/models/echo/infer");
    http.setRequestProperty("Inference-Header-Content-Length", String.valueOf(head.length()));
    return post(http, head.getBytes(StandardCharsets.UTF_8), tensor);
  }

  /** A request and its answer as JSON. */
  String inferInJson() throws IOException {
    return post(open("/v2/models/echo/infer"), json);
  }

  /** Submits a job with one large item that expires after a second. */
  String upload(String job) throws IOException {
    return post(open("/v1/jobs?model=echo&expires=1s&id=" + job), json);
  }

  /** A job of some large items. */
  String submit(String job, int items) throws IOException {
    byte[][] lines = new byte[items][];
    Arrays.fill(lines, json);
    return post(open("/v1/jobs?model=echo&id=" + job), lines);
  }

  /** The number of a job's items that have a result. */
  int done(String job) {
    JobInfo info =
        JobServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS)
            .getJob(JobRequest.newBuilder().setId(job).build());
    return info.getDone() - info.getFailed();
  }

  /** All results of a job, as JSON. */
  String results(String job) throws IOException {
    return status(open("/v1/jobs/" + job + "/results"));
  }

  /** All results of a job over gRPC. */
  String resultsInBinary(String job) {
    try {
      JobServiceGrpc.newBlockingStub(channel)
          .withDeadlineAfter(LIMIT.toSeconds(), TimeUnit.SECONDS)
          .readResults(ReadResultsRequest.newBuilder().setId(job).build())
          .forEachRemaining(result -> {});
      return "OK";
    } catch (StatusRuntimeException e) {
      return name(e.getStatus());
    }
  }

  private HttpURLConnection open(String path) throws IOException {
    URI uri = URI.create("http://127.0.0.1:" + node.httpPort() + path);
    HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection();
    http.setReadTimeout((int) LIMIT.toMillis());
    return http;
  }

  private static String post(HttpURLConnection http, byte[]... body) throws IOException {
    long length = 0;
    for (byte[] part : body) {
      length += part.length;
    }
    http.setRequestMethod("POST");
    http.setDoOutput(true);
    http.setFixedLengthStreamingMode(length);
    try (OutputStream out = http.getOutputStream()) {
      for (byte[] part : body) {
        out.write(part);
      }
    }
    return status(http);
  }

  private static String status(HttpURLConnection http) throws IOException {
    int status = http.getResponseCode();
    try (InputStream body = status < 400 ? http.getInputStream() : http.getErrorStream()) {
      body.transferTo(OutputStream.nullOutputStream());
    }
    return String.valueOf(status);
  }

  /** Sends only half of an HTTP request. */
  String half() throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), node.httpPort())) {
      socket.setSoTimeout((int) LIMIT.toMillis());
      String head =
          "POST /v2/models/echo/infer HTTP/1.1\r\nHost: localhost\r\nContent-Length: %d\r\n\r\n"
              .formatted(tensor.length);
      socket.getOutputStream().write(head.getBytes(StandardCharsets.UTF_8));
      socket.getOutputStream().write(tensor, 0, tensor.length / 2);
      byte[] answer = socket.getInputStream().readNBytes("HTTP/1.1 429".length());
      return new String(answer, StandardCharsets.UTF_8).replace("HTTP/1.1 ", "");
    }
  }

  /** Sends a complete inference request without half-closing the call. */
  String unfinishedInfer() throws Exception {
    return unfinished(RawMessages.MODEL_INFER, request);
  }

  /** Like {@link #unfinishedInfer}, for a method that needs no key. */
  String unfinishedQuery() throws Exception {
    String method = GRPCInferenceServiceGrpc.getServerLiveMethod().getFullMethodName();
    return unfinished(
        RawMessages.MODEL_INFER.toBuilder().setFullMethodName(method).build(), request);
  }

  private String unfinished(MethodDescriptor<byte[], InputStream> method, byte[] message)
      throws Exception {
    CompletableFuture<Status> end = new CompletableFuture<>();
    CallOptions options =
        CallOptions.DEFAULT.withDeadline(Deadline.after(LIMIT.toSeconds(), TimeUnit.SECONDS));
    // Use a streaming call, because gRPC flushes a unary request only on half-close.
    ClientCall<byte[], InputStream> call =
        channel.newCall(
            method.toBuilder().setType(MethodDescriptor.MethodType.CLIENT_STREAMING).build(),
            options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(InputStream message) {
            try {
              message.close();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(message);
    return name(end.get(2 * LIMIT.toSeconds(), TimeUnit.SECONDS));
  }

  /** Returns the status name, plus the description if the status is unexpected. */
  private static String name(Status status) {
    return switch (status.getCode()) {
      case OK, RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED -> status.getCode().name();
      default -> status.toString();
    };
  }
}
