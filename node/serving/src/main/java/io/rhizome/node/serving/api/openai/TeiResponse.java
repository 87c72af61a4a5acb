// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.async.ByteArrayFeeder;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;

/**
 * Turns the answer of {@code /v1/embeddings} or {@code /v1/rerank} into TEI's list, chunk by chunk.
 * It keeps one vector or text at a time. Not thread-safe.
 */
public final class TeiResponse {
  private static final int MAX_DIMENSIONS = 1 << 16;
  private static final int MAX_TEXT_CHARACTERS = 1 << 20;

  /** The depth of an entry's fields: in an object, in a list, in the answer. */
  private static final int ENTRY_DEPTH = 3;

  private static final JsonFactory JSON =
      JsonRequestBody.JSON
          .rebuild()
          .streamReadConstraints(
              JsonRequestBody.JSON
                  .streamReadConstraints()
                  .rebuild()
                  .maxStringLength(MAX_TEXT_CHARACTERS)
                  .build())
          .build();

  private final boolean normalizes;
  private final boolean ofCohere;
  private final ByteArrayOutputStream piece = new ByteArrayOutputStream();
  private final JsonParser in;
  private final JsonGenerator out;
  private float[] vector = new float[256];
  private int size;

  /** The field of the answer that is being read. */
  private String section = "";

  TeiResponse(boolean normalizes, boolean ofCohere) {
    this.normalizes = normalizes;
    this.ofCohere = ofCohere;
    try {
      this.in = JSON.createNonBlockingByteArrayParser();
      this.out = JSON.createGenerator(piece);
      if (ofCohere) {
        out.writeStartObject();
        out.writeStringField("id", "");
        out.writeStringField("response_type", "embeddings_by_type");
        out.writeObjectFieldStart("embeddings");
        out.writeFieldName("float");
      }
      out.writeStartArray();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory cannot fail", e);
    }
  }

  /** Returns the bytes for the client, possibly none. */
  public byte[] translate(byte[] chunk) throws IOException {
    ((ByteArrayFeeder) in.getNonBlockingInputFeeder()).feedInput(chunk, 0, chunk.length);
    for (JsonToken token = in.nextToken();
        token != JsonToken.NOT_AVAILABLE;
        token = in.nextToken()) {
      JsonStreamContext place = in.getParsingContext();
      if (place.inRoot()) {
        out.writeEndArray();
        if (ofCohere) {
          out.writeEndObject();
          out.writeEndObject();
        }
      } else if (token == JsonToken.FIELD_NAME && place.getNestingDepth() == 1) {
        section = in.currentName();
      } else if (section.equals("data")) {
        readEmbedding(token, place);
      } else if (section.equals("results")) {
        readResult(token, place);
      }
    }
    out.flush();
    byte[] bytes = piece.toByteArray();
    piece.reset();
    return bytes;
  }

  private void readEmbedding(JsonToken token, JsonStreamContext place) throws IOException {
    if (token.isScalarValue()
        && place.inArray()
        && "embedding".equals(place.getParent().getCurrentName())) {
      requireNumber(token, place.getParent());
      if (size == MAX_DIMENSIONS) {
        throw new IOException("a vector has more than " + MAX_DIMENSIONS + " numbers");
      }
      vector = size < vector.length ? vector : Arrays.copyOf(vector, 2 * size);
      vector[size++] = in.getFloatValue();
    } else if (token.isNumeric()
        && "index".equals(place.getCurrentName())
        && in.getIntValue() != place.getParent().getCurrentIndex()) {
      throw new IOException("its vectors are not in the order of the texts");
    } else if (token == JsonToken.END_OBJECT && place.getNestingDepth() < ENTRY_DEPTH) {
      writeVector();
    }
  }

  /** An engine writes NaN as null or as a string. */
  private static void requireNumber(JsonToken token, JsonStreamContext entry) throws IOException {
    if (!token.isNumeric()) {
      throw new IOException(
          "entry %d has a value that is not a number"
              .formatted(entry.getParent().getCurrentIndex()));
    }
  }

  private void writeVector() throws IOException {
    double square = 0;
    for (int i = 0; i < size; i++) {
      square += (double) vector[i] * vector[i];
    }
    double length = normalizes && square > 0 ? Math.sqrt(square) : 1;
    out.writeStartArray();
    for (int i = 0; i < size; i++) {
      out.writeNumber((float) (vector[i] / length));
    }
    out.writeEndArray();
    size = 0;
  }

  private void readResult(JsonToken token, JsonStreamContext place) throws IOException {
    String field = place.getCurrentName();
    if (token == JsonToken.START_OBJECT && place.getNestingDepth() == ENTRY_DEPTH) {
      out.writeStartObject();
    } else if (token == JsonToken.END_OBJECT && place.getNestingDepth() < ENTRY_DEPTH) {
      out.writeEndObject();
    } else if (token.isNumeric() && "index".equals(field)) {
      out.writeNumberField("index", in.getIntValue());
    } else if (token.isScalarValue() && "relevance_score".equals(field)) {
      requireNumber(token, place);
      out.writeNumberField("score", in.getFloatValue());
    } else if (token == JsonToken.VALUE_STRING && "text".equals(field)) {
      out.writeStringField("text", in.getText());
    }
  }
}
