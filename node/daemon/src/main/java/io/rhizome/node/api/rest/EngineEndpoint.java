// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.api.LanguageModels;
import io.rhizome.node.engines.DeferredCall;
import io.rhizome.node.engines.EngineCall;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.InboundStream;
import io.rhizome.node.serving.StreamReply;
import java.util.concurrent.CompletionException;

/**
 * The requests of OpenAI's, Anthropic's and Ollama's APIs whose body names a model: an engine that
 * has the model answers them, on whichever node.
 */
final class EngineEndpoint implements HttpService {
  private final InferEndpoint.Dependencies parts;
  private final LanguageModels models;
  private final EmbeddingRequests embeddings;

  EngineEndpoint(InferEndpoint.Dependencies parts, LanguageModels models) {
    this.models = models;
    this.parts = parts;
    this.embeddings = new EmbeddingRequests(parts);
  }

  String meshName(String asked) {
    return models.meshName(asked);
  }

  /** Starts serving a request: by an engine, unless the model takes tensors. */
  EngineCall start(InboundStream inbound, StreamReply reply) {
    DeferredCall call = new DeferredCall();
    var unused =
        parts
            .served()
            .takesTensors(inbound.request().model(), inbound.request().version())
            .thenAccept(
                tensors -> {
                  try {
                    call.set(
                        tensors ? embed(inbound, reply) : parts.serving().stream(inbound, reply));
                  } catch (MalformedException e) {
                    throw new CompletionException(e);
                  }
                })
            .whenComplete(
                (started, failure) -> {
                  if (failure != null) {
                    reply.fail(parts.errors().errorOf(failure));
                  }
                });
    return call;
  }

  private EngineCall embed(InboundStream inbound, StreamReply reply) throws MalformedException {
    String model = inbound.request().model();
    if (!inbound.message().path().startsWith("/v1/embeddings")) {
      throw new MalformedException(
          "model '%s' is not a language model; call it at /v2/models/%s/infer"
              .formatted(model, model));
    }
    return embeddings.embed(inbound, reply);
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    EngineAnswer answer = new EngineAnswer(this, parts, ctx, http.headers());
    var unused =
        BodyReader.read(ctx, http, parts.serving().inFlightBytes(), parts.body())
            .whenComplete(answer::received);
    return answer.response();
  }
}
