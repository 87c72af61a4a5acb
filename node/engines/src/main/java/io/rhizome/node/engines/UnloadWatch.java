// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import java.util.Map;

/** Forwards the answer to {@code ollama stop}, and tells if the engine has agreed. */
record UnloadWatch(EngineListener reply, Runnable onUnloaded) implements EngineListener {
  @Override
  public void onHead(int status, Map<String, String> headers) {
    if (status == 200) {
      onUnloaded.run();
    }
    reply.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    reply.onChunk(bytes);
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
