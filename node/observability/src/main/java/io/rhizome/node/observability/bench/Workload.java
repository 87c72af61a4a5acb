// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import java.util.function.LongFunction;

/**
 * The requests of a test under load.
 *
 * @param description says what is sent, such as {@code one text of 60 words}
 * @param samples returns the request with a number
 */
record Workload(String description, LongFunction<Sample> samples) {
  /**
   * One request.
   *
   * @param path of OpenAI's API; empty if the body is an encoded {@code ModelInferRequest}
   */
  @SuppressWarnings("ArrayRecordComponent") // Passed along once; never compared or hashed.
  record Sample(String path, String contentType, byte[] body) {}
}
