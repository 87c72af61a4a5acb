// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import io.netty.handler.codec.http.HttpResponse;
import io.netty.util.concurrent.Ticker;
import io.rhizome.node.engines.http.EngineConnection.Receiver;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Sends a request once more if its reused connection closes at once, without a response. llama.cpp
 * closes a connection after a stream without announcing it, so the next request may cross that on
 * its way. Confined to the connection's event loop.
 */
final class ResendingReceiver implements Receiver {
  /** A connection that closes later than this did so after the engine had read the request. */
  private static final long CROSSING_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Receiver receiver;
  private final Consumer<Receiver> resend;
  private final Ticker ticker;
  private final long sentNanos;
  private boolean mayResend = true;

  /** True if the engine may have got the first request, and died of it. */
  private boolean firstWasSent;

  /**
   * Creates the receiver of a request that is being sent.
   *
   * @param resend sends the request on a new connection
   */
  ResendingReceiver(Receiver receiver, Consumer<Receiver> resend, Ticker ticker) {
    this.receiver = receiver;
    this.resend = resend;
    this.ticker = ticker;
    this.sentNanos = ticker.nanoTime();
  }

  @Override
  public boolean onConnected(EngineConnection connection) {
    return receiver.onConnected(connection);
  }

  @Override
  public void onHead(HttpResponse head) {
    mayResend = false;
    receiver.onHead(head);
  }

  @Override
  public void onBytes(byte[] bytes) {
    receiver.onBytes(bytes);
  }

  @Override
  public void onEnd() {
    receiver.onEnd();
  }

  @Override
  public void onUnsent(Throwable cause) {
    if (firstWasSent) {
      receiver.onBroken();
    } else if (!tryResend()) {
      receiver.onUnsent(cause);
    }
  }

  @Override
  public void onBroken() {
    firstWasSent = true;
    if (!tryResend()) {
      receiver.onBroken();
    }
  }

  private boolean tryResend() {
    boolean crossed = mayResend && ticker.nanoTime() - sentNanos < CROSSING_NANOS;
    mayResend = false;
    if (crossed) {
      resend.accept(this);
    }
    return crossed;
  }
}
