// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.api.rest;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.api.openai.LanguageModels;

/**
 * The requests of OpenAI's, Anthropic's and Ollama's APIs whose body names a model: an engine that
 * has the model answers them, on whichever node.
 */
final class EngineEndpoint implements HttpService {
  private final InferEndpoint.Dependencies parts;
  private final LanguageModels models;

  EngineEndpoint(InferEndpoint.Dependencies parts, LanguageModels models) {
    this.models = models;
    this.parts = parts;
  }

  String meshName(String asked) {
    return models.meshName(asked);
  }

  @Override
  public HttpResponse serve(ServiceRequestContext ctx, HttpRequest http) {
    LanguageModelCall answer = new LanguageModelCall(this, parts, ctx, http.headers());
    var unused = parts.read(ctx, http).whenComplete(answer::received);
    return answer.response();
  }
}
