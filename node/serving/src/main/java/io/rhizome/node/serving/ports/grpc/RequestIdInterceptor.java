// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.ForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.rhizome.node.protocol.RequestIds;

/** Gives each call a request id, which its handler finds in the call's own metadata. */
record RequestIdInterceptor(RequestIds ids) implements ServerInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    String id = ids.of(headers.get(RequestIds.KEY));
    // A later value hides an earlier one.
    headers.put(RequestIds.KEY, id);
    return next.startCall(
        new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
          private boolean sentHeaders;

          @Override
          public void sendHeaders(Metadata response) {
            sentHeaders = true;
            response.put(RequestIds.KEY, id);
            super.sendHeaders(response);
          }

          // Many clients show only the trailers of a failed call.
          @Override
          public void close(Status status, Metadata trailers) {
            if (!status.isOk() || !sentHeaders) {
              trailers.put(RequestIds.KEY, id);
            }
            super.close(status, trailers);
          }
        },
        headers);
  }
}
