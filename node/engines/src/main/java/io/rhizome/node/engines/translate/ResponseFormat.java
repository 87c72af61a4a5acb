// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import java.io.IOException;

/** Converts one successful answer of an engine. Throws if the answer is not what the API says. */
interface ResponseFormat {
  /** Converts an answer that came in one piece. */
  byte[] convert(byte[] body) throws IOException;

  /** Converts the data of a server-sent event. May return no bytes. */
  default byte[] convertEvent(String data) throws IOException {
    throw new IOException("it is a stream");
  }

  /** Returns the last bytes for a stream that has ended. */
  default byte[] endStream() throws IOException {
    throw new IOException("it is a stream");
  }

  /** The media type of the converted answer. */
  default String mediaType() {
    return "application/json; charset=utf-8";
  }

  /** Converts the body of an error. */
  default byte[] convertError(byte[] body) {
    return OllamaErrors.convert(body);
  }
}
