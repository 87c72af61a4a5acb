// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.tenants;

import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.engine.AdaptedRequest;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.JsonRequestBody;
import io.rhizome.node.serving.engine.RequestBody;
import io.rhizome.node.serving.engine.ResponseOrigin;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;

/**
 * Removes the {@link ResponseOrigin} from the ids in one request of the Responses API, and adds it
 * to the ids in the answer.
 */
public final class StoredResponses {
  private final ResponseOrigin origin;

  /** The ids of the request, by the engine's form. The answer repeats them as they were sent. */
  private final Map<String, String> sent = new HashMap<>();

  private StoredResponses(ResponseOrigin origin) {
    this.origin = origin;
  }

  /** Returns a request for the engine of that origin. */
  public static AdaptedRequest adapt(EngineRequest request, ResponseOrigin origin)
      throws MalformedException {
    StoredResponses ids = new StoredResponses(origin);
    return new AdaptedRequest(
        new EngineRequest(
            request.method(), ids.path(request.path()), request.headers(), ids.body(request)),
        (engine, reply) ->
            new FilteredResponse(reply, ResponseIdFilter.RESPONSE_IDS, ids::clientId)
                .start(engine));
  }

  private String path(String path) {
    Matcher stored = ResponseOrigin.PATH.matcher(path);
    return stored.matches()
        ? path.substring(0, stored.start(1))
            + engineId(stored.group(1))
            + path.substring(stored.end(1))
        : path;
  }

  private byte[] body(EngineRequest request) throws MalformedException {
    if (request.body().length == 0 || RequestBody.isForm(request.headers())) {
      return request.body();
    }
    try (JsonEditor json = new JsonEditor(request.body(), request.body().length)) {
      json.forEachMember(name -> {
        // The size limit ignores a field that is given over and over.
        if (name.equals("previous_response_id")
            && json.token() == JsonToken.VALUE_STRING
            && sent.size() < 2
            && json.text().matches("[\\w.:-]+")
            && ResponseOrigin.inId(json.text()).isPresent()) {
          json.replace('"' + engineId(json.text()) + '"');
        }
      });
      return json.result();
    } catch (IOException e) {
      throw JsonRequestBody.malformed(e);
    }
  }

  private String engineId(String id) {
    String own = ResponseOrigin.strip(id);
    if (!own.equals(id)) {
      sent.put(own, id);
    }
    return own;
  }

  private String clientId(String engineId) {
    return sent.getOrDefault(engineId, origin.appendTo(engineId));
  }
}
