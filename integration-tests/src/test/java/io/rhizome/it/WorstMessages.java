// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Builds the protobuf messages that cost a parser the most for their size. They are derived from
 * the message's descriptor, so a new field is covered without a change here.
 */
final class WorstMessages {
  /** Room for the tag and length of a field, or for one more element. */
  private static final int SLACK_BYTES = 24;

  /** No message of the API has a field with this number or a higher one. */
  private static final int UNKNOWN = 100;

  /** A message that is built on demand for a size limit. */
  record Variant(String name, IntFunction<ByteString> bytes) {}

  private interface Element {
    void write(CodedOutputStream out, int index) throws IOException;
  }

  private WorstMessages() {}

  /** Returns variants of a valid message in which one field, at any depth, takes all the room. */
  static List<Variant> of(Message valid) {
    List<Variant> variants = new ArrayList<>(ofFields(valid));
    variants.add(unknown(valid, "most unknown values", (out, i) -> out.writeUInt32(UNKNOWN, 200)));
    variants.add(
        unknown(valid, "most unknown fields", (out, i) -> out.writeUInt32(UNKNOWN + i, 0)));
    variants.add(
        unknown(
            valid,
            "deepest groups",
            (out, i) -> out.writeTag(UNKNOWN, WireFormat.WIRETYPE_START_GROUP)));
    return variants;
  }

  private static Variant unknown(Message valid, String name, Element element) {
    ByteString known = valid.toByteString();
    return new Variant(name, size -> known.concat(fill(size - known.size(), element)));
  }

  private static List<Variant> ofFields(Message valid) {
    List<Variant> variants = new ArrayList<>();
    for (FieldDescriptor field : valid.getDescriptorForType().getFields()) {
      for (Variant value : ofField(valid, field)) {
        variants.add(
            new Variant(
                field.getName() + value.name(),
                size ->
                    replace(
                        valid,
                        field,
                        value.bytes().apply(size - valid.getSerializedSize() - SLACK_BYTES))));
      }
    }
    return variants;
  }

  /** Returns the worst encodings of one field, with its tag. */
  private static List<Variant> ofField(Message valid, FieldDescriptor field) {
    int number = field.getNumber();
    List<Variant> variants = new ArrayList<>();
    if (field.isMapField()) {
      Element entry =
          (out, i) -> out.writeBytes(number, delimited(1, text(Integer.toString(i, 36))));
      variants.add(new Variant(": most entries", room -> fill(room, entry)));
    } else if (field.isPackable()) {
      // A multiple of eight bytes is a whole number of values of any type.
      variants.add(new Variant(": most values", room -> delimited(number, zeros(room & -8))));
    } else if (field.isRepeated()) {
      ByteString least = isMessage(field) ? ByteString.EMPTY : text("a");
      variants.add(
          new Variant(
              ": most elements", room -> fill(room, (out, i) -> out.writeBytes(number, least))));
    }
    if (field.getType() == FieldDescriptor.Type.BYTES) {
      variants.add(new Variant(": longest", room -> delimited(number, zeros(room))));
    } else if (field.getType() == FieldDescriptor.Type.STRING) {
      // The valid text stays in front, so that an address keeps its host.
      String start = field.isRepeated() ? "" : (String) valid.getField(field);
      variants.add(
          new Variant(": longest", room -> delimited(number, text(start + "a".repeat(room)))));
    } else if (isMessage(field)) {
      for (Variant inner : ofFields(child(valid, field))) {
        variants.add(
            new Variant("." + inner.name(), room -> delimited(number, inner.bytes().apply(room))));
      }
    }
    return variants;
  }

  private static boolean isMessage(FieldDescriptor field) {
    return field.getType() == FieldDescriptor.Type.MESSAGE;
  }

  private static Message child(Message valid, FieldDescriptor field) {
    if (!field.isRepeated()) {
      return (Message) valid.getField(field);
    }
    return valid.getRepeatedFieldCount(field) > 0
        ? (Message) valid.getRepeatedField(field, 0)
        : valid.toBuilder().newBuilderForField(field).build();
  }

  /** Keeps the fields in order, because a node checks an operator's proof against that encoding. */
  private static ByteString replace(Message valid, FieldDescriptor field, ByteString encoded) {
    Message.Builder before = valid.newBuilderForType();
    Message.Builder after = valid.newBuilderForType();
    valid
        .getAllFields()
        .forEach((other, value) -> {
          if (!other.equals(field)) {
            (other.getNumber() < field.getNumber() ? before : after).setField(other, value);
          }
        });
    return before.build().toByteString().concat(encoded).concat(after.build().toByteString());
  }

  private static ByteString fill(int room, Element element) {
    byte[] bytes = new byte[room];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (int i = 0; out.spaceLeft() > SLACK_BYTES; i++) {
        element.write(out, i);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(bytes, 0, out.getTotalBytesWritten());
  }

  private static ByteString delimited(int number, ByteString value) {
    byte[] bytes = new byte[CodedOutputStream.computeBytesSize(number, value)];
    try {
      CodedOutputStream.newInstance(bytes).writeBytes(number, value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return UnsafeByteOperations.unsafeWrap(bytes);
  }

  private static ByteString zeros(int count) {
    return UnsafeByteOperations.unsafeWrap(new byte[count]);
  }

  private static ByteString text(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
