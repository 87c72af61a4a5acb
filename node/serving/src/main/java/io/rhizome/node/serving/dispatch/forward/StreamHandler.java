// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.forward;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.rhizome.mesh.v1.HttpRequest;
import io.rhizome.mesh.v1.StreamRequest;
import io.rhizome.mesh.v1.StreamResponse;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.StreamHandle;
import io.rhizome.scheduler.prompts.Prompt;
import org.jspecify.annotations.Nullable;

/** Receives forwarded requests whose responses are streamed. */
final class StreamHandler implements ServerCallHandler<StreamRequest, StreamResponse> {
  private final Body body;

  /** Serves the requests. */
  @FunctionalInterface
  interface Body {
    /** Begins to serve a request, and ends the call itself, with a {@link GrpcStreamResponse}. */
    StreamHandle serve(
        EngineRequest request,
        Prompt prompt,
        Metadata headers,
        ServerCall<StreamRequest, StreamResponse> call);
  }

  StreamHandler(Body body) {
    this.body = body;
  }

  @Override
  public ServerCall.Listener<StreamRequest> startCall(
      ServerCall<StreamRequest, StreamResponse> call, Metadata headers) {
    call.request(Integer.MAX_VALUE);
    return new Listener(call, headers);
  }

  private final class Listener extends ServerCall.Listener<StreamRequest> {
    private final ServerCall<StreamRequest, StreamResponse> call;
    private final Metadata headers;
    private final InFlightBytes.Hold memory = CallMemory.hold();
    private @Nullable StreamHandle running;

    Listener(ServerCall<StreamRequest, StreamResponse> call, Metadata headers) {
      this.call = call;
      this.headers = headers;
    }

    @Override
    public void onMessage(StreamRequest message) {
      // Serving counts the memory of the request from now on.
      memory.release();
      StreamHandle engine = running;
      if (engine == null) {
        HttpRequest http = message.getRequest();
        EngineRequest request =
            new EngineRequest(
                http.getMethod(),
                http.getPath(),
                http.getHeadersMap(),
                http.getBody().toByteArray());
        engine =
            body.serve(request, PromptMessages.fromMessage(message.getPrompt()), headers, call);
        running = engine;
      }
      if (message.getChunks() > 0) {
        engine.request(message.getChunks());
      }
    }

    @Override
    public void onCancel() {
      if (running != null) {
        running.cancel();
      }
    }
  }
}
