// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.text.WordSearch;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.Requester;
import io.rhizome.node.serving.engine.ResponseOrigin;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Separates the tenants of an engine, which sees them all as one client. {@link TenantRequest}
 * edits their requests, and {@link ResponseIdFilter} the answers that the engine may store.
 * Requests without a tenant keep all but the salts of a prompt cache. Thread-safe; does not block.
 */
public final class TenantIsolation {
  /** Conversations outlast this many rotations of the mesh key, unless the node restarts. */
  private static final int MAX_EARLIER_KEYS = 3;

  /** Finds the fields with a salt, also if a letter of their names is escaped. */
  private static final WordSearch SALT =
      new WordSearch("cache_salt", "extra_key", "\\u005", "\\u006", "\\u007");

  private final Supplier<Bytes> meshKey;
  private List<Bytes> keys = List.of();

  public TenantIsolation(Supplier<Bytes> meshKey) {
    this.meshKey = meshKey;
  }

  /**
   * Sends a request in the name of its tenant, or fails it.
   *
   * @param send gives a request to the engines
   */
  public StreamHandle call(
      EngineRequest request,
      Requester requester,
      ResponseListener listener,
      BiFunction<EngineRequest, ResponseListener, StreamHandle> send) {
    boolean anonymous = requester.tenant().isEmpty();
    if (anonymous
        && !request.headers().containsKey(EngineRequest.CACHE_SALT)
        && !SALT.isIn(request.body())) {
      return send.apply(request, listener);
    }
    TenantRequest own =
        new TenantRequest(request, requester, new TenantIds(keys(), requester.tenant()));
    if (!anonymous && own.namesForeignResponse()) {
      String why = "the path's id is not a response of tenant '%s'".formatted(requester.tenant());
      return listener.refuse(
          new ServingError(ErrorCode.UNSUITABLE, why, 0, ResponseOrigin.notFound(why)));
    }
    EngineRequest edited;
    try {
      edited = anonymous ? own.editSalts() : own.edit();
    } catch (MalformedException e) {
      return listener.refuse(
          new ServingError(ErrorCode.UNSUITABLE, String.valueOf(e.getMessage())));
    }
    if (!edited.sharesBodyWith(request) && !requester.reserve(edited.body().length)) {
      return listener.refuse(ServingError.noMemory());
    }
    if (anonymous || !request.path().startsWith("/v1/responses")) {
      return send.apply(edited, listener);
    }
    return new FilteredResponse(listener, ResponseIdFilter.ALL_IDS, own::tenantId)
        .start(answer -> send.apply(edited, answer));
  }

  private synchronized List<Bytes> keys() {
    Bytes current = meshKey.get();
    if (keys.isEmpty() || !keys.get(0).equals(current)) {
      keys = Stream.concat(Stream.of(current), keys.stream().limit(MAX_EARLIER_KEYS)).toList();
    }
    return keys;
  }
}
