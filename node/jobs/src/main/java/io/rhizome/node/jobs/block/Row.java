// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.block;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * An encoded request or response, divided into its own id and tensor data, and the fields that it
 * may share with others. Those stay encoded, because parsing them for each row of a table takes
 * longer than its model.
 *
 * @param contents the raw contents of each tensor
 */
public record Row(ByteString common, ByteString id, List<ByteString> contents) {
  /** Divides a {@code ModelInferRequest}, which must not be modified afterwards. */
  static Row ofRequest(byte[] message) throws IOException {
    return read(
        message,
        ModelInferRequest.ID_FIELD_NUMBER,
        ModelInferRequest.RAW_INPUT_CONTENTS_FIELD_NUMBER);
  }

  /** Divides a {@code ModelInferResponse}, which must not be modified afterwards. */
  public static Row ofResponse(byte[] message) throws IOException {
    return read(
        message,
        ModelInferResponse.ID_FIELD_NUMBER,
        ModelInferResponse.RAW_OUTPUT_CONTENTS_FIELD_NUMBER);
  }

  private static Row read(byte[] message, int idField, int contentsField) throws IOException {
    ByteString all = UnsafeByteOperations.unsafeWrap(message);
    CodedInputStream in = all.newCodedInput();
    in.enableAliasing(true);
    ByteString common = ByteString.EMPTY;
    ByteString id = ByteString.EMPTY;
    List<ByteString> contents = new ArrayList<>(2);
    int commonFrom = 0;
    while (!in.isAtEnd()) {
      int start = in.getTotalBytesRead();
      int tag = in.readTag();
      int field = WireFormat.getTagFieldNumber(tag);
      if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED
          && (field == idField || field == contentsField)) {
        common = common.concat(all.substring(commonFrom, start));
        if (field == idField) {
          id = in.readBytes();
        } else {
          contents.add(in.readBytes());
        }
        commonFrom = in.getTotalBytesRead();
      } else if (!in.skipField(tag)) {
        throw new IOException("stray end-group tag");
      }
    }
    if (!id.isValidUtf8()) {
      throw new IOException("the id is not UTF-8");
    }
    return new Row(common.concat(all.substring(commonFrom)), id, contents);
  }
}
