// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.connect;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpObject;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.HttpResponse;
import io.netty.util.concurrent.EventExecutor;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/**
 * Collects a body without {@code Content-Length}, such as that of a gRPC call. If it outgrows its
 * memory, it is passed on as it arrives, so that only the node's size limit applies.
 */
final class BodyOfUnknownLength implements Subscriber<HttpObject> {
  private final CompletableFuture<HttpResponse> response = new CompletableFuture<>();
  private final HttpRequest request;
  private final IntPredicate reserve;
  private final Sender sender;
  private ByteString collected = ByteString.EMPTY;
  private @Nullable Subscription subscription;

  /** The request that is being passed on; null while the body is collected. */
  private @Nullable HttpRequestWriter passed;

  /** Sends a request as {@link PassedRequest#send} does. */
  interface Sender {
    HttpResponse send(HttpRequest request, byte @Nullable [] body);
  }

  private BodyOfUnknownLength(HttpRequest request, IntPredicate reserve, Sender sender) {
    this.request = request;
    this.reserve = reserve;
    this.sender = sender;
  }

  /**
   * Reads and sends a request. The result fails if the client leaves before it was sent.
   *
   * @param reserve takes memory for that many more bytes, or returns false
   */
  static CompletableFuture<HttpResponse> send(
      HttpRequest request, EventExecutor loop, IntPredicate reserve, Sender sender) {
    BodyOfUnknownLength body = new BodyOfUnknownLength(request, reserve, sender);
    request.subscribe(body, loop);
    return body.response;
  }

  @Override
  public void onSubscribe(Subscription given) {
    subscription = given;
    given.request(1);
  }

  @Override
  public void onNext(HttpObject part) {
    Subscription source = Objects.requireNonNull(subscription);
    HttpRequestWriter out = passed;
    if (out == null) {
      byte[] bytes = part instanceof HttpData data ? data.array() : new byte[0];
      if (reserve.test(bytes.length)) {
        collected = collected.concat(UnsafeByteOperations.unsafeWrap(bytes));
        source.request(1);
        return;
      }
      out = HttpRequest.streaming(request.headers());
      passed = out;
      out.write(HttpData.wrap(takeCollected()));
      response.complete(sender.send(out, null));
    }
    if (out.tryWrite(part)) {
      var _ = out.whenConsumed().thenRun(() -> source.request(1));
    } else {
      source.cancel();
    }
  }

  private byte[] takeCollected() {
    byte[] bytes = collected.toByteArray();
    collected = ByteString.EMPTY;
    return bytes;
  }

  @Override
  public void onError(Throwable failure) {
    if (passed == null) {
      response.completeExceptionally(failure);
    } else {
      passed.close(failure);
    }
  }

  @Override
  public void onComplete() {
    if (passed == null) {
      response.complete(sender.send(request, takeCollected()));
    } else {
      passed.close();
    }
  }
}
