// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.outbound;

import java.time.Duration;

/**
 * A server's response to a post.
 *
 * @param retryAfter the wait that the server asks for, which may be years; zero if it names none
 * @param body at most the first {@value #MAX_BODY_BYTES} bytes
 */
@SuppressWarnings("ArrayRecordComponent") // Answers are never compared.
public record PostResponse(int status, Duration retryAfter, byte[] body) {
  static final int MAX_BODY_BYTES = 64 << 10;

  /** Returns an answer that has only a status. */
  public static PostResponse of(int status) {
    return new PostResponse(status, Duration.ZERO, new byte[0]);
  }

  /** Tests whether the server has taken the request. */
  public boolean accepted() {
    return status / 100 == 2;
  }
}
