// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientStreamTracer;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.rhizome.node.mesh.link.BackgroundTraffic;
import io.rhizome.node.mesh.link.BackgroundTraffic.Kind;
import io.rhizome.node.mesh.link.LinkTraffic;

/** Adds the messages of calls between sites to the {@link BackgroundTraffic} of their link. */
final class BackgroundCalls {
  private BackgroundCalls() {}

  private static void count(BackgroundTraffic link, Kind kind, Object message) {
    link.onMessage(kind, message instanceof MessageLite proto ? proto.getSerializedSize() : 0);
  }

  /** Counts a message when a connection takes it. A call that cannot connect sends none. */
  private static ClientStreamTracer.Factory countSent(BackgroundTraffic link, Kind kind) {
    return new ClientStreamTracer.Factory() {
      @Override
      public ClientStreamTracer newClientStreamTracer(
          ClientStreamTracer.StreamInfo info, Metadata headers) {
        return new ClientStreamTracer() {
          @Override
          public void outboundMessageSent(int number, long wireBytes, long plainBytes) {
            link.onMessage(kind, (int) Math.max(0, plainBytes));
          }
        };
      }
    };
  }

  /** Counts the calls of one channel. */
  record Outbound(BackgroundTraffic link) implements ClientInterceptor {
    @Override
    public <Q, R> ClientCall<Q, R> interceptCall(
        MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
      Kind kind = Kind.of(method);
      if (kind == null) {
        return next.newCall(method, options);
      }
      ClientCall<Q, R> call =
          next.newCall(method, options.withStreamTracerFactory(countSent(link, kind)));
      return new SimpleForwardingClientCall<>(call) {
        @Override
        public void start(Listener<R> listener, Metadata headers) {
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onMessage(R message) {
                  count(link, kind, message);
                  super.onMessage(message);
                }
              },
              headers);
        }
      };
    }
  }

  /**
   * Counts the calls that the mesh port serves. A call through another site's relay has crossed the
   * link to that site.
   */
  record Inbound(LinkTraffic traffic) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      Kind kind = Kind.of(call.getMethodDescriptor());
      LinkTraffic.Counters link =
          kind == null
              ? null
              : PeerIdentity.relayOf(call)
                  .flatMap(traffic::to)
                  .or(() -> traffic.to(PeerIdentity.of(call)))
                  .orElse(null);
      if (kind == null || link == null) {
        return next.startCall(call, headers);
      }
      ServerCall<Q, R> counted =
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void sendMessage(R message) {
              count(link.background(), kind, message);
              super.sendMessage(message);
            }
          };
      return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
        @Override
        public void onMessage(Q message) {
          count(link.background(), kind, message);
          super.onMessage(message);
        }
      };
    }
  }
}
