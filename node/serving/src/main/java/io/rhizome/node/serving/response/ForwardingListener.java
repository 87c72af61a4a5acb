// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.response;

import io.rhizome.node.base.error.ServingError;
import java.util.Map;

/**
 * Passes a response on to another listener. A subclass watches or changes how it begins and ends.
 * Chunks bypass it, so it adds nothing to the way of a token.
 */
public abstract class ForwardingListener implements ResponseListener {
  private final ResponseListener next;

  protected ForwardingListener(ResponseListener next) {
    this.next = next;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    next.onHead(status, headers);
  }

  @Override
  public final ResponseListener chunkListener() {
    return next.chunkListener();
  }

  @Override
  public final void onChunk(byte[] bytes) {
    next.onChunk(bytes);
  }

  @Override
  public void onCompleted() {
    next.onCompleted();
  }

  @Override
  public void onResponse(Response response) {
    next.onResponse(response);
  }

  @Override
  public void onFailed(ServingError error) {
    next.onFailed(error);
  }
}
