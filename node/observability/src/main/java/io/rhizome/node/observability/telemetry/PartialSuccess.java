// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.telemetry;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;

/** The spans of an accepted post that the collector rejected. OTLP forbids sending them again. */
record PartialSuccess(long rejectedSpans, String reason) {
  /** The field of {@code ExportTraceServiceResponse}, and those of its message. */
  private static final int PARTIAL_SUCCESS = 1;

  private static final int REJECTED_SPANS = 1;
  private static final int ERROR_MESSAGE = 2;
  private static final int MAX_REASON_LENGTH = 200;

  /** Reads the body of a collector's response. A body of another format rejects nothing. */
  static PartialSuccess of(byte[] response) {
    try {
      UnknownFieldSet partial =
          UnknownFieldSet.parseFrom(bytes(UnknownFieldSet.parseFrom(response), PARTIAL_SUCCESS));
      String message = bytes(partial, ERROR_MESSAGE).toStringUtf8().replaceAll("\\p{Cc}", " ");
      return new PartialSuccess(
          partial.getField(REJECTED_SPANS).getVarintList().stream().findFirst().orElse(0L),
          message.isBlank()
              ? "it gives no reason"
              : Ascii.truncate(message, MAX_REASON_LENGTH, "..."));
    } catch (InvalidProtocolBufferException e) {
      return new PartialSuccess(0, "");
    }
  }

  private static ByteString bytes(UnknownFieldSet message, int field) {
    return message.getField(field).getLengthDelimitedList().stream()
        .findFirst()
        .orElse(ByteString.EMPTY);
  }
}
