// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.raft;

import io.rhizome.node.policy.Decision;
import io.rhizome.node.policy.PolicyException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes the state machine's result for a proposal: a version, or a rejection as {@code CODE
 * message}.
 */
final class ProposalResult {
  private static final byte VERSION = 1;
  private static final byte REFUSED = 2;

  private ProposalResult() {}

  static byte[] version(long version) {
    return ByteBuffer.allocate(1 + Long.BYTES).put(VERSION).putLong(version).array();
  }

  static byte[] refused(Decision.Refused refused) {
    byte[] why = (refused.code() + " " + refused.message()).getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(1 + why.length).put(REFUSED).put(why).array();
  }

  /** Returns the version, or throws the rejection. */
  static long read(byte[] answer) throws PolicyException {
    ByteBuffer in = ByteBuffer.wrap(answer);
    if (in.get() == VERSION) {
      return in.getLong();
    }
    throw refusal(StandardCharsets.UTF_8.decode(in).toString());
  }

  /** Parses {@code CODE message}. */
  static PolicyException refusal(String why) {
    int space = why.indexOf(' ');
    return new PolicyException(
        PolicyException.Code.valueOf(why.substring(0, space)), why.substring(space + 1));
  }
}
