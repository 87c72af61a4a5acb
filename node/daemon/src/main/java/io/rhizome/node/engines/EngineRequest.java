// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.protocol.MalformedException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A request for the HTTP API of an engine. Nodes pass it on without parsing the body.
 *
 * @param method such as {@code POST}
 * @param path with its query, such as {@code /v1/chat/completions}
 * @param headers that the engine needs, by their names in lower case
 * @param body the bytes of the client, except for the model's name, which the node of the engine
 *     replaces by the engine's own name
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record EngineRequest(String method, String path, Map<String, String> headers, byte[] body) {
  private static final Pattern MODEL_IN_PATH = Pattern.compile("(/v2/models/)[^/?]+(.*)");

  public EngineRequest {
    headers = Map.copyOf(headers);
  }

  /**
   * Returns this request with another name of its model. The name stands in the path in the Open
   * Inference Protocol and else in the body; a request without a body has none.
   */
  EngineRequest withModel(String name) throws MalformedException {
    Matcher inPath = MODEL_IN_PATH.matcher(path);
    if (inPath.matches()) {
      String encoded = URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20");
      return new EngineRequest(method, inPath.group(1) + encoded + inPath.group(2), headers, body);
    }
    return body.length == 0
        ? this
        : new EngineRequest(method, path, headers, RequestBody.read(headers, body).withModel(name));
  }
}
