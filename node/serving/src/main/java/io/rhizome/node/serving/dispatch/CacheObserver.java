// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch;

import io.rhizome.node.serving.engine.EngineFailure;
import io.rhizome.node.serving.engine.EngineListener;
import io.rhizome.node.serving.engine.TokenReader;
import io.rhizome.scheduler.prompts.EngineCache;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Forwards the response of a local engine, and tells the {@link EngineCache} what it shows. */
final class CacheObserver implements EngineListener {
  static final int FIRST_ERROR_STATUS = 400;

  private final EngineCache.Turn turn;
  private final EngineListener reply;

  /** Null if the cache would learn nothing from the counts. */
  private final @Nullable TokenReader tokens;

  CacheObserver(EngineCache.Turn turn, EngineListener reply) {
    this.turn = turn;
    this.reply = reply;
    this.tokens = turn.isInformative() ? new TokenReader() : null;
  }

  @Override
  public void onHead(int status, Map<String, String> headers) {
    if (status < FIRST_ERROR_STATUS) {
      turn.onFirstToken();
    }
    reply.onHead(status, headers);
  }

  @Override
  public void onChunk(byte[] bytes) {
    if (tokens != null) {
      tokens.read(bytes);
    }
    reply.onChunk(bytes);
  }

  @Override
  public void onCompleted() {
    turn.onEnded();
    if (tokens != null && tokens.input() > 0 && tokens.cached() >= 0) {
      turn.onCachedShare((double) tokens.cached() / tokens.input());
    }
    reply.onCompleted();
  }

  @Override
  public void onFailed(EngineFailure failure) {
    turn.onEnded();
    reply.onFailed(failure);
  }
}
