// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.util.Objects.requireNonNull;

import io.rhizome.gossip.Bytes;
import io.rhizome.node.engines.call.DeferredCall;
import io.rhizome.node.engines.call.EngineFailure;
import io.rhizome.node.engines.call.EngineListener;
import io.rhizome.node.engines.call.EngineRequest;
import io.rhizome.node.engines.call.Requester;
import io.rhizome.node.engines.call.StreamHandle;
import io.rhizome.node.protocol.MalformedException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Separates the tenants of an engine, which sees them all as one client. {@link TenantRequest}
 * edits their requests, and {@link ResponseIdFilter} the answers that the engine may store.
 * Requests without a tenant pass unchanged. Thread-safe; does not block.
 */
public final class TenantIsolation {
  /** Conversations outlast this many rotations of the mesh key, unless the node restarts. */
  private static final int MAX_EARLIER_KEYS = 3;

  private final Supplier<Bytes> meshKey;
  private List<Bytes> keys = List.of();

  public TenantIsolation(Supplier<Bytes> meshKey) {
    this.meshKey = meshKey;
  }

  /**
   * Sends a request in the name of its tenant, or fails it.
   *
   * @param contextTokens the context of the engine's model; 0 if it is unknown
   * @param send gives a request to the engines
   */
  public StreamHandle call(
      EngineRequest request,
      Requester requester,
      int contextTokens,
      EngineListener reply,
      BiFunction<EngineRequest, EngineListener, StreamHandle> send) {
    if (requester.tenant().isEmpty()) {
      return send.apply(request, reply);
    }
    TenantRequest own =
        new TenantRequest(
            request, requester, new TenantIds(keys(), requester.tenant()), contextTokens);
    EngineRequest edited;
    try {
      edited = own.edit();
    } catch (MalformedException e) {
      return new EngineFailure(EngineFailure.Kind.UNSUITABLE, String.valueOf(e.getMessage()), 0)
          .report(reply);
    }
    if (!edited.sharesBodyWith(request) && !requester.reserve(edited.body().length)) {
      return EngineFailure.noMemory().report(reply);
    }
    if (!request.path().startsWith("/v1/responses")) {
      return send.apply(edited, reply);
    }
    DeferredCall call = new DeferredCall();
    call.set(send.apply(edited, new FilteredReply(reply, call, own::tenantId)));
    return call;
  }

  private synchronized List<Bytes> keys() {
    Bytes current = meshKey.get();
    if (keys.isEmpty() || !keys.get(0).equals(current)) {
      keys = Stream.concat(Stream.of(current), keys.stream().limit(MAX_EARLIER_KEYS)).toList();
    }
    return keys;
  }

  /** Passes on an answer with the tenant's form of its ids. */
  private static final class FilteredReply implements EngineListener {
    private final EngineListener reply;
    private final StreamHandle call;
    private final UnaryOperator<String> tenantId;
    private @Nullable ResponseIdFilter filter;

    FilteredReply(EngineListener reply, StreamHandle call, UnaryOperator<String> tenantId) {
      this.reply = reply;
      this.call = call;
      this.tenantId = tenantId;
    }

    @Override
    public void onHead(int status, Map<String, String> headers) {
      String type = headers.getOrDefault("content-type", "").toLowerCase(Locale.ROOT);
      filter = new ResponseIdFilter(type.startsWith("text/event-stream"), tenantId);
      reply.onHead(status, headers);
    }

    @Override
    public void onChunk(byte[] bytes) {
      byte[] filtered = requireNonNull(filter).filter(bytes);
      if (filtered.length == 0) {
        // The receiver still waits for the chunk that it asked for.
        call.request(1);
      } else {
        reply.onChunk(filtered);
      }
    }

    @Override
    public void onCompleted() {
      reply.onCompleted();
    }

    @Override
    public void onFailed(EngineFailure failure) {
      reply.onFailed(failure);
    }
  }
}
