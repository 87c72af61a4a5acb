// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import java.io.IOException;

/** Enters length-delimited fields for scanners of protobuf. */
public final class NestedFields {
  private NestedFields() {}

  /**
   * Reads a field's length and limits the stream to it. Returns the argument for {@link
   * CodedInputStream#popLimit}.
   *
   * <p>Protobuf 3.25 does not notice if the end of a field overflows in a stream or a concatenated
   * {@code ByteString}, and then reads outside its buffer.
   */
  public static int enter(CodedInputStream in) throws IOException {
    int length = in.readRawVarint32();
    if (length > Integer.MAX_VALUE - in.getTotalBytesRead()) {
      throw new InvalidProtocolBufferException("a field claims " + length + " bytes");
    }
    return in.pushLimit(length);
  }
}
