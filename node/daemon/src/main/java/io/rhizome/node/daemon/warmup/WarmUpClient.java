// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.warmup;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Sends the warm-up's requests to the entry node, one at a time. They vary as those of real clients
 * do, because Java drops compiled code when it meets a branch that it has never seen. Blocks; not
 * thread-safe.
 */
public final class WarmUpClient implements Closeable {
  /** Allows for a small, busy machine, on which the first requests are slow. */
  public static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** The stand-in with the public ports, and the one to which it forwards. */
  public static final String ENTRY = "entry";

  public static final String HOLDER = "holder";

  /** A node that has just started accepts many connections, so the first ones take few requests. */
  private static final int SHORT_CONNECTION_REQUESTS = 7;

  private static final int REQUESTS_ON_SHORT_CONNECTIONS = 2_500;

  private static final String JSON = "Content-Type: application/json\r\n";
  private static final List<String> HEADERS =
      List.of(
          "Accept-Encoding: identity\r\n",
          "User-Agent: rhizome\r\nAccept: application/json\r\nAccept-Encoding: gzip, deflate\r\nConnection: keep-alive\r\n",
          "User-Agent: rhizome\r\nAccept: */*\r\n");
  private static final String WORDS = "some words ";
  private static final String INPUT =
      "{\"inputs\":[{\"name\":\"" + StandInModel.TENSOR + "\",\"datatype\":\"FP32\",\"shape\":[4],";
  private static final String BINARY = INPUT + "\"parameters\":{\"binary_data_size\":16}}]}";

  private final PlainHttpClient http;
  private final GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub grpc;
  private int posted;

  /** Creates a client of the entry node's ports. */
  public WarmUpClient(InetSocketAddress http, Channel grpc) {
    this.http = new PlainHttpClient(http, TIMEOUT);
    this.grpc = GRPCInferenceServiceGrpc.newBlockingStub(grpc);
  }

  /** Returns the name of the model that a node's engine serves. */
  public static String chatModel(String node) {
    return node + "-chat";
  }

  /**
   * Sends the requests of a route for a model of {@link #ENTRY} or {@link #HOLDER}.
   *
   * @param number chooses the form of the requests, and makes their texts differ
   */
  public void send(Route route, String node, int number) throws IOException {
    switch (route) {
      case CHAT -> sendChat(node, number);
      case TASK -> sendText(node, number);
      case TENSORS -> sendTensors(node, number);
    }
  }

  private void sendChat(String node, int number) throws IOException {
    String messages = "[{\"role\":\"user\",\"content\":\"" + number + WORDS.repeat(24) + "\"}]";
    post(
        "/v1/chat/completions",
        JSON,
        "{\"model\":\""
            + chatModel(node)
            + "\",\"stream\":true,\"max_tokens\":2,\"messages\":"
            + messages
            + "}");
  }

  private void sendText(String node, int number) throws IOException {
    String text = '"' + WORDS.repeat(1 + number % 11) + number + '"';
    String input = number % 2 == 0 ? "[" + text + "]" : text;
    String format = number % 5 == 1 ? ", \"encoding_format\": \"base64\"" : "";
    post(
        "/v1/embeddings",
        JSON,
        "{\"model\": \""
            + StandInModel.embedderOf(node)
            + "\", \"input\": "
            + input
            + format
            + "}");
  }

  private void sendTensors(String node, int number) throws IOException {
    String path = "/v2/models/" + node + "/infer";
    if (number % 4 == 1) {
      post(
          path,
          "Inference-Header-Content-Length: " + BINARY.length() + "\r\n",
          BINARY + "\0".repeat(16));
    } else {
      post(path, JSON, INPUT + "\"data\":[0.5,1,-2.25," + number + "]}]}");
    }
    var _ =
        grpc.withDeadlineAfter(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS).modelInfer(tensors(node));
  }

  private void post(String path, String type, String body) throws IOException {
    http.post(http.encode(path, type + HEADERS.get(posted % HEADERS.size()), body));
    if (++posted % SHORT_CONNECTION_REQUESTS == 0 && posted < REQUESTS_ON_SHORT_CONNECTIONS) {
      http.close();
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

  @Override
  public void close() throws IOException {
    http.close();
  }
}
