// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.node.serving.response.StreamHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A client that records the callbacks of its stream. */
final class StreamClient implements ResponseListener {
  /** The calls that came, in order: the status, pieces of text, and the end. */
  final List<String> told = new ArrayList<>();

  Map<String, String> headers = Map.of();
  StreamHandle call = StreamHandle.NONE;
  private @Nullable ServingError error;

  @Override
  public void onHead(int status, Map<String, String> headers) {
    this.headers = headers;
    told.add(Integer.toString(status));
  }

  @Override
  public void onChunk(byte[] bytes) {
    told.add(new String(bytes, StandardCharsets.UTF_8));
  }

  @Override
  public void onCompleted() {
    told.add("completed");
  }

  @Override
  public void onFailed(ServingError failure) {
    error = failure;
    told.add("failed");
  }

  ServingError error() {
    if (error == null) {
      throw new AssertionError("no error, but " + told);
    }
    return error;
  }
}
