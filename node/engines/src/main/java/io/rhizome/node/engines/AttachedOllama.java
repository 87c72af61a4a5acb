// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.JsonNode;
import io.netty.channel.EventLoop;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.engines.http.EngineHttp;
import io.rhizome.node.mesh.members.EngineModel;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.text.Printable;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * An attached Ollama, for the node's own calls of its management API. Thread-safe; does not block.
 */
public final class AttachedOllama {

  private final AttachedEngine engine;
  private final EngineHttp http;
  private final boolean local;
  private final Runnable probe;

  /**
   * A response.
   *
   * @param json its last line; a missing node if there is none
   */
  public record Answer(int status, JsonNode json) {
    /** Returns whether the call succeeded. A stream reports a failure in its last line. */
    public boolean isOk() {
      return status / 100 == 2 && !json.has("error");
    }

    /** Ollama's reason for a failure. */
    public String error() {
      return Printable.escape(json.path("error").asText("status " + status));
    }
  }

  AttachedOllama(AttachedEngine engine, EngineHttp http, boolean local, Runnable probe) {
    this.engine = engine;
    this.http = http;
    this.local = local;
    this.probe = probe;
  }

  /** Returns whether Ollama runs on the node's machine. */
  public boolean isLocal() {
    return local;
  }

  /** Returns a model that the node offers under this name of the mesh. */
  public Optional<EngineModel> model(String meshName) {
    return Optional.ofNullable(engine.known().listed().get(meshName))
        .filter(model -> engine.settings.offers(meshName));
  }

  /** Returns the name in the mesh that a model of this Ollama gets; empty if it would be hidden. */
  public Optional<String> meshName(String ownName) {
    return Optional.of(engine.settings.meshName(ownName)).filter(engine.settings::offers);
  }

  /** Returns whether a model makes embeddings, and so cannot generate text. */
  public boolean embeds(EngineModel model) {
    EngineModelInfo info = engine.known().report().details().get(model.ownName());
    return info != null && info.getCapabilitiesList().contains("embedding");
  }

  /**
   * Sends a request, without a time limit. Ending the future early cancels the request.
   *
   * @param onLine gets each line of the response, on an event loop
   */
  public CompletableFuture<Answer> send(
      String method, String path, byte[] body, Consumer<JsonNode> onLine) {
    EventLoop loop = http.currentLoop();
    OllamaResponse response = new OllamaResponse(loop, method.equals("HEAD"), onLine);
    EngineRequest request =
        new EngineRequest(method, path, Map.of("content-type", "application/json"), body);
    http.exchange(loop, engine.settings.address(), engine.settings.key(), request, response);
    return response.answer();
  }

  /** Starts a probe, so that the node learns of a change at once. */
  public void probeSoon() {
    engine.probeSoon();
    probe.run();
  }
}
