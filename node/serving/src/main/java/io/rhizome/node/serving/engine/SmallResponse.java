// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.DeferredCall;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects the answer to a small request of the node's own. */
public final class SmallResponse implements ResponseListener {
  /** Fits the token ids of the longest text that is continued. */
  private static final int MAX_BYTES = 4 << 20;

  /** Fails if the engine did. It is empty if the engine refused the request. */
  public final CompletableFuture<byte[]> body = new CompletableFuture<>();

  private final DeferredCall call = new DeferredCall();
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private boolean refused;
  private volatile @Nullable ServingError failure;

  public SmallResponse(Function<ResponseListener, StreamHandle> send) {
    call.request(1);
    call.set(send.apply(this));
  }

  /** The reason why {@link #body} has failed; null if it has not. */
  public @Nullable ServingError failure() {
    return failure;
  }

  public void cancel() {
    call.cancel();
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    refused = status != 200;
  }

  @Override
  public void onChunk(byte[] chunk) {
    bytes.writeBytes(chunk);
    if (bytes.size() > MAX_BYTES) {
      call.cancel();
    } else {
      call.request(1);
    }
  }

  @Override
  public void onCompleted() {
    body.complete(refused ? new byte[0] : bytes.toByteArray());
  }

  @Override
  public void onFailed(ServingError failure) {
    this.failure = failure;
    body.completeExceptionally(new IOException(failure.message()));
  }
}
