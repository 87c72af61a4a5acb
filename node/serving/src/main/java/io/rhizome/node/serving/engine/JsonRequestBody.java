// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamWriteFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The JSON body of a request for an engine. Reads the few fields that nodes need and notes the
 * bytes at which they stand, so that an edit leaves all other bytes as the client wrote them.
 *
 * <p>Engines differ in which of two fields of one name they use, and some ignore the case of names.
 * A body that gives a field of nodes twice is refused, so that nodes and engines read the same.
 */
public final class JsonRequestBody implements RequestBody {
  /**
   * Makes parsers for texts of any length, such as the images in a prompt. Names are limited,
   * because a factory keeps thousands of them for its later parsers.
   */
  public static final JsonFactory JSON =
      JsonFactory.builder()
          // Interning the million names that fit into a body takes many seconds.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .enable(StreamWriteFeature.USE_FAST_DOUBLE_WRITER)
          .streamReadConstraints(
              StreamReadConstraints.builder()
                  .maxNameLength(1024)
                  .maxStringLength(Integer.MAX_VALUE)
                  .build())
          .build();

  /** Skips long texts like {@link #JSON}, but refuses to build one, such as a model's name. */
  static final JsonFactory SHORT_TEXTS =
      JSON.rebuild()
          .streamReadConstraints(
              JSON.streamReadConstraints().rebuild().maxStringLength(1024).build())
          .build();

  private static final String MODEL = "model";
  private static final String STREAM = "stream";
  private static final String STREAM_OPTIONS = "stream_options";
  private static final String INCLUDE_USAGE = "include_usage";
  private static final String USAGE_MEMBER = "\"include_usage\":true";

  private final byte[] bytes;
  private final @Nullable Model model;
  private final @Nullable Boolean stream;
  private final Usage usage;

  /** The name of a model and the bytes of the string that has it; {@code end} is exclusive. */
  private record Model(String name, int start, int end) {}

  /**
   * The field {@code stream_options.include_usage}, and the edit that sets it.
   *
   * @param wanted whether the client set it
   * @param start the offset of the bytes to replace
   * @param end their end, exclusive
   * @param text the replacement
   */
  private record Usage(boolean wanted, int start, int end, String text) {}

  private JsonRequestBody(
      byte[] bytes, @Nullable Model model, @Nullable Boolean stream, Usage usage) {
    this.bytes = bytes;
    this.model = model;
    this.stream = stream;
    this.usage = usage;
  }

  /**
   * Returns the error for a body that the parser refused, without the parser's note on its source.
   */
  public static MalformedException malformed(IOException e) {
    String problem =
        e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.getMessage();
    return new MalformedException(
        "the body is not valid JSON: " + String.valueOf(problem).replaceAll("Source: [^;]*; ", ""),
        e);
  }

  /** Reads a body; nobody may write to the bytes afterwards. */
  public static JsonRequestBody read(byte[] bytes) throws MalformedException {
    try (JsonParser parser = SHORT_TEXTS.createParser(bytes)) {
      return read(bytes, parser);
    } catch (IOException e) {
      throw malformed(e);
    }
  }

  private static JsonRequestBody read(byte[] bytes, JsonParser parser)
      throws IOException, MalformedException {
    if (parser.nextToken() != JsonToken.START_OBJECT) {
      throw new MalformedException("the body must be a JSON object");
    }
    int first = end(parser);
    if (first <= 0) {
      throw new MalformedException("the body must be in UTF-8");
    }
    Model model = null;
    Boolean stream = null;
    Usage usage = null;
    String comma = "";
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      comma = ",";
      String name = parser.currentName();
      JsonToken value = parser.nextToken();
      if (isField(MODEL, name, model)) {
        if (value != JsonToken.VALUE_STRING) {
          throw new MalformedException("field 'model' must be a string");
        }
        model = new Model(name(parser), start(parser), end(parser));
      } else if (isField(STREAM, name, stream)) {
        stream = value == JsonToken.VALUE_TRUE;
      } else if (isField(STREAM_OPTIONS, name, usage)) {
        usage = readOptions(parser, value);
      }
      parser.skipChildren();
    }
    if (parser.nextToken() != null) {
      throw new MalformedException("the body has more than one JSON value");
    }
    if (usage == null) {
      String options = "\"" + STREAM_OPTIONS + "\":{" + USAGE_MEMBER + "}" + comma;
      usage = new Usage(false, first, first, options);
    }
    return new JsonRequestBody(bytes, model, stream, usage);
  }

  private static String name(JsonParser parser) throws IOException, MalformedException {
    try {
      return parser.getText();
    } catch (StreamConstraintsException e) {
      throw new MalformedException(
          "field 'model' is too long for a name; GET /v1/models lists the models", e);
    }
  }

  private static boolean isField(String field, String name, @Nullable Object known)
      throws MalformedException {
    if (!field.equalsIgnoreCase(name)) {
      return false;
    }
    if (!field.equals(name)) {
      throw new MalformedException(
          "field %s must be written '%s'".formatted(Excerpt.of(name), field));
    }
    if (known != null) {
      throw new MalformedException("field '%s' is given twice".formatted(field));
    }
    return true;
  }

  private static Usage readOptions(JsonParser parser, JsonToken value)
      throws IOException, MalformedException {
    if (value == JsonToken.VALUE_NULL) {
      return new Usage(false, start(parser), end(parser), "{" + USAGE_MEMBER + "}");
    }
    if (value != JsonToken.START_OBJECT) {
      // The engine reports the malformed value.
      return new Usage(false, 0, 0, "");
    }
    int first = end(parser);
    Usage usage = null;
    String comma = "";
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      comma = ",";
      String name = parser.currentName();
      JsonToken member = parser.nextToken();
      if (isField(INCLUDE_USAGE, name, usage)) {
        int start = start(parser);
        parser.skipChildren();
        parser.finishToken();
        usage = new Usage(member == JsonToken.VALUE_TRUE, start, end(parser), "true");
      }
      parser.skipChildren();
    }
    return usage == null ? new Usage(false, first, first, USAGE_MEMBER + comma) : usage;
  }

  private static int start(JsonParser parser) {
    return (int) parser.currentTokenLocation().getByteOffset();
  }

  private static int end(JsonParser parser) {
    return (int) parser.currentLocation().getByteOffset();
  }

  @Override
  public Optional<String> model() {
    return Optional.ofNullable(model).map(Model::name);
  }

  @Override
  public boolean isStreamed(boolean byDefault) {
    return stream == null ? byDefault : stream;
  }

  /** Returns whether the client asked for a usage event. */
  public boolean wantsUsage() {
    return usage.wanted();
  }

  @Override
  public byte[] withModel(String name) {
    if (model == null) {
      throw new IllegalStateException("the body names no model to replace");
    }
    String quoted = "\"" + new String(JsonStringEncoder.getInstance().quoteAsString(name)) + "\"";
    return replace(model.start(), model.end(), quoted);
  }

  /** The body, which asks for the number of tokens at the end of the stream. */
  public byte[] withUsage() {
    return usage.wanted() ? bytes : replace(usage.start(), usage.end(), usage.text());
  }

  private byte[] replace(int start, int end, String text) {
    byte[] value = text.getBytes(StandardCharsets.UTF_8);
    byte[] edited = Arrays.copyOf(bytes, bytes.length - (end - start) + value.length);
    System.arraycopy(value, 0, edited, start, value.length);
    System.arraycopy(bytes, end, edited, start + value.length, bytes.length - end);
    return edited;
  }
}
