// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import io.rhizome.node.protocol.RequestTiming;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The complete answer to a part, or to a shared request.
 *
 * @param body an encoded {@code ModelInferResponse}, or an engine's JSON
 * @param headers those of an engine; empty for tensors
 */
@SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
public record RowsResponse(byte[] body, Map<String, String> headers, RequestTiming timing) {
  /** Joins the names of the nodes that served parts, each once. */
  static String joinNames(Stream<String> names) {
    return names.distinct().collect(Collectors.joining(","));
  }
}
