// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.probe;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

/**
 * The response of an engine's status endpoint.
 *
 * @param state {@link EngineState#READY} if the engine answered, otherwise the kind of failure
 * @param status the HTTP status, or 0 without a response
 * @param body the response body, or a description of the failure
 */
public record EnginePage(EngineState state, int status, String body) {
  private static final int OK = 200;
  private static final ObjectMapper JSON = new ObjectMapper();

  public static EnginePage answered(int status, String body) {
    return new EnginePage(EngineState.READY, status, body);
  }

  boolean isOk() {
    return status == OK;
  }

  /** The body of a successful response; a missing node if there is none, or if it is not JSON. */
  public JsonNode json() {
    try {
      return isOk() ? JSON.readTree(body) : JSON.missingNode();
    } catch (JsonProcessingException e) {
      return JSON.missingNode();
    }
  }
}
