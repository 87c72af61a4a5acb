// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.transport;

import com.google.protobuf.ByteString;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.security.SecureRandom;

/** The secret with which one end of a circuit claims it at the relay. Valid for one connection. */
public record RelayTicket(ByteString secret) {
  public static final int BYTES = 16;

  /** "RHZ1", which precedes the ticket. No TLS record starts with its first byte. */
  static final int MAGIC = 0x52485a31;

  private static final SecureRandom RANDOM = new SecureRandom();

  static RelayTicket random() {
    byte[] secret = new byte[BYTES];
    RANDOM.nextBytes(secret);
    return new RelayTicket(ByteString.copyFrom(secret));
  }

  /** The first bytes of a connection to the relay. */
  public ByteBuf preamble() {
    return Unpooled.buffer(Integer.BYTES + BYTES).writeInt(MAGIC).writeBytes(secret.toByteArray());
  }

  /** Omits the secret. */
  @Override
  public String toString() {
    return "RelayTicket";
  }
}
