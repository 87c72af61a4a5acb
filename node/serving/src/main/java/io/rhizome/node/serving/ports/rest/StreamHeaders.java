// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.ResponseHeaders;
import io.netty.util.AsciiString;

/** Tells reverse proxies to pass a stream on as it comes. nginx otherwise holds it back. */
final class StreamHeaders {
  private static final AsciiString BUFFERING = AsciiString.cached("x-accel-buffering");

  private StreamHeaders() {}

  static ResponseHeaders unbuffered(ResponseHeaders headers) {
    String type = headers.get(HttpHeaderNames.CONTENT_TYPE, "");
    return type.startsWith("text/event-stream") || type.startsWith("application/x-ndjson")
        ? headers.toBuilder().set(BUFFERING, "no").build()
        : headers;
  }
}
