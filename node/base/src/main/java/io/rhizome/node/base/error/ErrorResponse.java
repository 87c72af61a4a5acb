// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.error;

import java.util.Map;

/**
 * An engine's whole response to a request that it failed. Nodes keep it while they try other
 * engines, and give it to the client if none does better.
 *
 * @param status the HTTP status; 200 if the engine reported the error in the body only
 * @param headers by their names in lower case
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record ErrorResponse(int status, Map<String, String> headers, byte[] body) {
  public ErrorResponse {
    headers = Map.copyOf(headers);
  }

  /** Returns whether the engine is full or not ready, and asks for a later retry. */
  public boolean isOverload() {
    return status == 429 || status == 503;
  }

  /**
   * Returns the response that helps the client more; {@code later} if they are alike. An error that
   * may pass beats one about the request, which beats one of an engine that lacks the path.
   */
  public ErrorResponse or(ErrorResponse later) {
    return rank() > later.rank() ? this : later;
  }

  private int rank() {
    if (isOverload()) {
      return 3;
    }
    if (status >= 500) {
      return 2;
    }
    return status == 404 || status == 405 ? 0 : 1;
  }
}
