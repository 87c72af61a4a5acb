// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.netty.util.NetUtil;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends the warm-up's requests to the entry node, one at a time: chat streams, and tensors by REST
 * and by gRPC. Blocks; not thread-safe.
 */
public final class WarmUpClient {
  /** Allows for a small, busy machine, on which the first requests are slow. */
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final String CHAT =
      "{\"model\":\"%s\",\"stream\":true,\"max_tokens\":2,\"messages\":[{\"role\":\"user\",\"content\":\"%d %s\"}]}";
  private static final String PROMPT = "some words ".repeat(24);
  private static final String TENSORS =
      "{\"inputs\":[{\"name\":\""
          + StandInModel.TENSOR
          + "\",\"datatype\":\"FP32\",\"shape\":[4],\"data\":[0.5,1,-2.25,0]}]}";

  private final InetSocketAddress http;
  private final GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub grpc;
  private final List<String> nodes;

  /**
   * Creates a client of the entry node's ports.
   *
   * @param nodes the names of the nodes, after which their models are named
   */
  public WarmUpClient(InetSocketAddress http, Channel grpc, List<String> nodes) {
    this.http = http;
    this.grpc = GRPCInferenceServiceGrpc.newBlockingStub(grpc);
    this.nodes = List.copyOf(nodes);
  }

  /** Returns the name of the model that a node's engine serves. */
  public static String chatModel(String node) {
    return node + "-chat";
  }

  /**
   * Sends each kind of request for each node's models. Takes a new connection, because a node that
   * has just started accepts many.
   *
   * @param number makes the prompts differ from those of other rounds
   */
  public void sendRound(int number) throws IOException {
    for (int i = 0; i < nodes.size(); i++) {
      String node = nodes.get(i);
      post("/v1/chat/completions", CHAT.formatted(chatModel(node), number, PROMPT), false);
      post("/v2/models/" + node + "/infer", TENSORS, i == nodes.size() - 1);
      var unused =
          grpc.withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS).modelInfer(tensors(node));
    }
  }

  /** Reads the whole response, so that the JDK reuses the connection unless this is the last. */
  private void post(String path, String json, boolean last) throws IOException {
    URI address = URI.create("http://" + NetUtil.toSocketAddressString(http) + path);
    HttpURLConnection call = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    call.setConnectTimeout((int) TIMEOUT.toMillis());
    call.setReadTimeout((int) TIMEOUT.toMillis());
    call.setRequestProperty("Content-Type", "application/json");
    call.setRequestProperty("Accept-Encoding", "gzip");
    call.setRequestProperty("Connection", last ? "close" : "keep-alive");
    call.setDoOutput(true);
    call.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
    try (InputStream response = call.getInputStream()) {
      response.transferTo(OutputStream.nullOutputStream());
    }
  }

  private static ModelInferRequest tensors(String model) {
    return ModelInferRequest.newBuilder()
        .setModelName(model)
        .addInputs(
            ModelInferRequest.InferInputTensor.newBuilder()
                .setName(StandInModel.TENSOR)
                .setDatatype("FP32")
                .addShape(4))
        .addRawInputContents(ByteString.copyFrom(new byte[4 * Float.BYTES]))
        .build();
  }
}
