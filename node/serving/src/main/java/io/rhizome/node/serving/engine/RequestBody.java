// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import io.rhizome.node.protocol.MalformedException;
import java.util.Map;
import java.util.Optional;

/** The body of a request for an engine. An edit leaves all other bytes as the client wrote them. */
public sealed interface RequestBody permits JsonRequestBody, FormRequestBody {
  /**
   * Reads a multipart form if the content type says so, and JSON otherwise.
   *
   * @param headers the request's headers, by lower-case name
   */
  static RequestBody read(Map<String, String> headers, byte[] bytes) throws MalformedException {
    String type = headers.getOrDefault("content-type", "");
    return FormRequestBody.isForm(type)
        ? FormRequestBody.read(type, bytes)
        : JsonRequestBody.read(bytes);
  }

  /** Returns whether headers, by lower-case name, announce a multipart form. */
  static boolean isForm(Map<String, String> headers) {
    return FormRequestBody.isForm(headers.getOrDefault("content-type", ""));
  }

  /** The model that the body names. */
  Optional<String> model();

  /** Returns the field {@code stream}, or {@code byDefault} if the body lacks it. */
  boolean isStreamed(boolean byDefault);

  /** Returns the body with another name for its model. */
  byte[] withModel(String name);
}
