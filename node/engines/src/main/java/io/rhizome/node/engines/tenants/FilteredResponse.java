// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import static java.util.Objects.requireNonNull;

import io.rhizome.node.base.error.ErrorResponse;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Passes on an answer of the Responses API with other ids. */
final class FilteredResponse implements ResponseListener {
  private final ResponseListener listener;
  private final Set<String> positions;
  private final UnaryOperator<String> replace;
  private final DeferredCall call = new DeferredCall();
  private @Nullable ResponseIdFilter filter;

  /** Replaces the ids at these positions, as {@link ResponseIdFilter} does. */
  FilteredResponse(
      ResponseListener listener, Set<String> positions, UnaryOperator<String> replace) {
    this.listener = listener;
    this.positions = positions;
    this.replace = replace;
  }

  /** Sends the request. */
  StreamHandle start(Function<ResponseListener, StreamHandle> send) {
    call.set(send.apply(this));
    return call;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    filter = newFilter(headers);
    listener.onHead(status, headers);
  }

  private ResponseIdFilter newFilter(Map<String, String> headers) {
    String type = headers.getOrDefault("content-type", "").toLowerCase(Locale.ROOT);
    return new ResponseIdFilter(type.startsWith("text/event-stream"), positions, replace);
  }

  @Override
  public void onChunk(byte[] bytes) {
    byte[] filtered = requireNonNull(filter).filter(bytes);
    if (filtered.length == 0) {
      // The receiver still waits for the chunk that it asked for.
      call.request(1);
    } else {
      listener.onChunk(filtered);
    }
  }

  @Override
  public void onCompleted() {
    listener.onCompleted();
  }

  @Override
  public void onFailed(ServingError failure) {
    ErrorResponse error = failure.response();
    listener.onFailed(error == null ? failure : failure.with(withIdsReplaced(error)));
  }

  /** A stream that fails before its first token has the response's id in its opening events. */
  private ErrorResponse withIdsReplaced(ErrorResponse error) {
    byte[] body = newFilter(error.headers()).filter(error.body());
    return new ErrorResponse(error.status(), error.headers(), body);
  }
}
