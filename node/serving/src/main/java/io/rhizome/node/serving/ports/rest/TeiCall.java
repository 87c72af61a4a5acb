// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.openai.LanguageModels;
import io.rhizome.node.serving.api.openai.TaskRoute;
import io.rhizome.node.serving.api.openai.TeiRequest;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** A request of TEI's API with the model that answers it. */
record TeiCall(TeiRequest request, String model) {
  /** Reads a body, and finds its model. Completes with empty if the request is not one of TEI. */
  static CompletableFuture<Optional<TeiCall>> read(
      ServiceRequestContext ctx, BodyReader.Body body, LanguageModels models) {
    // A parser keeps a string as characters of two bytes.
    long parserBytes = 2L * body.bytes().length;
    Optional<TeiRequest> read;
    try {
      RefusedException.reserveOrThrow(body.hold(), parserBytes);
      read = TeiRequest.read(EngineEndpoint.path(ctx), body.bytes());
      // Half of it stays reserved for the translated body.
      body.hold().shrink(read.isPresent() ? parserBytes / 2 : parserBytes);
    } catch (MalformedException | RefusedException e) {
      return CompletableFuture.failedFuture(e);
    }
    if (read.isEmpty()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    TeiRequest request = read.get();
    Caller caller = RestGuard.caller(ctx);
    String named = ctx.queryParams().get("model", request.model());
    return (named.isBlank()
            ? findOnlyModel(caller, request.route(), models)
            : CompletableFuture.completedFuture(named))
        .thenApply(model -> Optional.of(new TeiCall(request, model)));
  }

  private static CompletableFuture<String> findOnlyModel(
      Caller caller, TaskRoute route, LanguageModels models) {
    return models
        .withRoute(caller, route)
        .thenApply(names -> {
          if (names.size() != 1) {
            throw new CompletionException(
                new MalformedException(
                    "the request names no model, and nodes run %d that fit; add ?model=NAME to the path"
                        .formatted(names.size())));
          }
          return names.get(0);
        });
  }
}
