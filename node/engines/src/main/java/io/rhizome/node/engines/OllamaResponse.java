// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.http.HttpResponse;
import io.rhizome.node.engines.http.EngineConnection;
import io.rhizome.node.models.support.ModelException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads a response of Ollama's management API, which is one JSON object or a stream of lines.
 * Confined to its event loop.
 */
final class OllamaResponse implements EngineConnection.Receiver {
  /** The longest line is the answer of {@code /api/show}, which has a model's licence. */
  private static final int MAX_LINE_BYTES = 4 << 20;

  private static final ObjectMapper JSON = new ObjectMapper();

  private final CompletableFuture<AttachedOllama.Answer> answer = new CompletableFuture<>();
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final boolean headOnly;
  private final Consumer<JsonNode> onLine;
  private @Nullable EngineConnection connection;
  private JsonNode last = JSON.missingNode();
  private int status;

  /**
   * Creates the reader. {@code headOnly} is for HEAD, whose response announces a body but has none.
   */
  OllamaResponse(EventLoop loop, boolean headOnly, Consumer<JsonNode> onLine) {
    this.headOnly = headOnly;
    this.onLine = onLine;
    var _ = answer.whenCompleteAsync((value, failure) -> disconnect(), loop);
  }

  /** Returns the answer. Ending this future early closes the connection, which stops Ollama. */
  CompletableFuture<AttachedOllama.Answer> answer() {
    return answer;
  }

  private void disconnect() {
    if (connection != null) {
      connection.close();
      connection = null;
    }
  }

  @Override
  public boolean onConnected(EngineConnection given) {
    connection = given;
    return !answer.isDone();
  }

  @Override
  public void onHead(HttpResponse head) {
    status = head.status().code();
    if (headOnly) {
      disconnect();
      answer.complete(new AttachedOllama.Answer(status, last));
    }
  }

  @Override
  public void onBytes(byte[] bytes) {
    for (byte next : bytes) {
      if (next == '\n') {
        endLine();
      } else if (line.size() < MAX_LINE_BYTES) {
        line.write(next);
      }
    }
  }

  private void endLine() {
    if (line.size() == 0) {
      return;
    }
    try {
      last = JSON.readTree(line.toByteArray());
    } catch (IOException e) {
      last = JSON.missingNode();
    }
    line.reset();
    onLine.accept(last);
  }

  @Override
  public void onEnd() {
    connection = null;
    endLine();
    answer.complete(new AttachedOllama.Answer(status, last));
  }

  @Override
  public void onUnsent(Throwable cause) {
    fail("Ollama is not reachable; start it, or see `rhizome engine ls --on NODE` for its node");
  }

  @Override
  public void onBroken() {
    fail("Ollama broke off its answer; see its log");
  }

  private void fail(String why) {
    connection = null;
    answer.completeExceptionally(new ModelException(ModelException.Code.UNAVAILABLE, why));
  }
}
