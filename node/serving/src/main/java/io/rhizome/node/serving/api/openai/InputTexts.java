// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The texts in one field of a request, on their way into a tensor. */
final class InputTexts {
  private static final int CHARACTERS_PER_TOKEN = 4;

  /**
   * Models read only the start of a long text, and the rest must not be charged. Few read more than
   * this.
   */
  private static final int MAX_TOKENS_OF_TEXT = 8_192;

  private static final int IMAGE_HEAD_BYTES = 256;

  private final String field;
  private final List<ByteString> texts = new ArrayList<>();
  private long tokens;

  InputTexts(String field) {
    this.field = field;
  }

  /** Adds the text at the parser's position. */
  void add(JsonParser json) throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.VALUE_STRING) {
      throw TaskFields.wrong(field, "text", json);
    }
    if (texts.size() == RequestLimits.MAX_ROWS) {
      throw new MalformedException(
          "field '%s' has more than %d texts; send them in several requests"
              .formatted(field, RequestLimits.MAX_ROWS));
    }
    // A string of the text would be one more copy of it.
    ByteString.Output utf8 = ByteString.newOutput();
    int characters = encode(json, utf8, field, texts.size());
    tokens += estimateTokens(characters);
    texts.add(utf8.toByteString());
  }

  /** Skips a field's value, and refuses half a character in its text or its list of texts. */
  static void skipWhole(String field, JsonParser json) throws IOException, MalformedException {
    boolean list = json.currentToken() == JsonToken.START_ARRAY;
    for (int i = 0; list ? json.nextToken() != JsonToken.END_ARRAY : i == 0; i++) {
      if (json.currentToken() == JsonToken.VALUE_STRING) {
        encode(json, OutputStream.nullOutputStream(), field, i);
      }
      json.skipChildren();
    }
  }

  /** Writes the text at the parser's position, and returns its length in characters. */
  private static int encode(JsonParser json, OutputStream utf8, String field, int index)
      throws IOException, MalformedException {
    // An encoder of its own reports half a character. The writer's would put a question mark there.
    try (Writer writer = new OutputStreamWriter(utf8, StandardCharsets.UTF_8.newEncoder())) {
      return json.getText(writer);
    } catch (CharacterCodingException e) {
      throw new MalformedException(
          "text %d of field '%s' has half a character (an unpaired surrogate); remove it, and split texts only between whole characters"
              .formatted(index, field),
          e);
    }
  }

  List<ByteString> texts() {
    return texts;
  }

  /** An estimate, since only the node that runs the model knows the real count. */
  long tokens() {
    return tokens;
  }

  /** Like {@link #tokens}, for a model that takes images too. Each image counts as one token. */
  long tokensBesideImages() {
    return texts.stream().mapToLong(text -> isImage(text) ? 1 : estimateTokens(text.size())).sum();
  }

  private static long estimateTokens(int characters) {
    return Math.min(MAX_TOKENS_OF_TEXT, 1 + characters / CHARACTERS_PER_TOKEN);
  }

  static boolean isImage(ByteString text) {
    ByteString head = text.substring(0, Math.min(text.size(), IMAGE_HEAD_BYTES));
    return MediaFormat.isImageRatherThanText(head.asReadOnlyByteBuffer().slice());
  }

  /** Adds the texts to a request as the input of that name. */
  void addTo(ModelInferRequest.Builder request, String input) throws MalformedException {
    if (texts.isEmpty()) {
      throw new MalformedException("field '" + field + "' has no text");
    }
    addInput(request, input, texts);
  }

  /** Adds a raw tensor of byte strings: each is its length, then its bytes. */
  static void addInput(ModelInferRequest.Builder request, String input, List<ByteString> elements) {
    ByteString raw = ByteString.EMPTY;
    for (ByteString element : elements) {
      ByteBuffer length =
          ByteBuffer.allocate(Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN).putInt(element.size());
      raw = raw.concat(ByteString.copyFrom(length.flip())).concat(element);
    }
    request
        .addRawInputContents(raw)
        .addInputsBuilder()
        .setName(input)
        .setDatatype("BYTES")
        .addShape(elements.size());
  }
}
