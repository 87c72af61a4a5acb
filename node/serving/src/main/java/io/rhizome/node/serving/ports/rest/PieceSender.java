// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpResponseWriter;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.base.memory.InFlightBytes;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Streams a large body in pieces with backpressure. Aborts the response if a piece fails. */
public final class PieceSender {
  private static final Logger log = LoggerFactory.getLogger(PieceSender.class);
  private static final long WAIT_MILLIS = 20;

  private final ServiceRequestContext ctx;
  private final Executor threads;
  private final HttpResponseWriter out;
  private final InFlightBytes.Hold hold;

  /** Makes a body's pieces. Blocks. */
  public interface Pieces {
    /** Returns the next piece: empty at the end, null if no memory is available yet. */
    byte @Nullable [] next() throws IOException, ServingException;
  }

  /** Creates a sender that produces pieces on {@code threads}. */
  public PieceSender(ServiceRequestContext ctx, Executor threads, InFlightBytes inFlight) {
    this(ctx, threads, inFlight, HttpResponse.streaming());
  }

  /** Creates the sender of a response that the server already waits for. */
  PieceSender(
      ServiceRequestContext ctx, Executor threads, InFlightBytes inFlight, HttpResponseWriter out) {
    this.out = out;
    this.ctx = ctx;
    this.threads = threads;
    this.hold = inFlight.sending(() -> out.close(new IOException("the client reads too slowly")));
    var _ = out.whenComplete().whenComplete((done, failure) -> hold.close());
  }

  /** Returns the body's memory reservation, released when the response ends. */
  public InFlightBytes.Hold hold() {
    return hold;
  }

  /** Starts sending and disables the request timeout. */
  public HttpResponse send(ResponseHeaders headers, Pieces pieces) {
    ctx.clearRequestTimeout();
    if (out.tryWrite(headers)) {
      schedule(pieces);
    }
    return out;
  }

  private void schedule(Pieces pieces) {
    try {
      threads.execute(() -> sendNext(pieces));
    } catch (RejectedExecutionException e) {
      waitFor(pieces);
    }
  }

  private void waitFor(Pieces pieces) {
    var _ = ctx.eventLoop().schedule(() -> schedule(pieces), WAIT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void sendNext(Pieces pieces) {
    byte[] piece;
    try {
      piece = out.isOpen() ? pieces.next() : new byte[0];
    } catch (IOException | ServingException | RuntimeException e) {
      log.warn("aborting a response: {}", e.getMessage());
      out.close(e);
      return;
    }
    if (piece == null) {
      waitFor(pieces);
    } else if (piece.length == 0) {
      out.close();
    } else if (out.tryWrite(HttpData.wrap(piece))) {
      hold.awaitClient(piece.length);
      var _ =
          out.whenConsumed()
              .thenRun(() -> {
                hold.onClientRead();
                schedule(pieces);
              });
    }
  }
}
