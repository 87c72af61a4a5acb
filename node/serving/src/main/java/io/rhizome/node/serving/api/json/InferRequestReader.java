// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.filter.FilteringParserDelegate;
import com.fasterxml.jackson.core.filter.JsonPointerBasedFilter;
import com.fasterxml.jackson.core.filter.TokenFilter;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.memory.CallMemory;
import io.rhizome.node.base.memory.InFlightBytes;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.PromptFields;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferInputTensor;
import io.rhizome.node.protocol.inference.ModelInferRequest.InferRequestedOutputTensor;
import io.rhizome.store.Datatype;
import io.rhizome.text.Excerpt;
import io.rhizome.text.TextReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Parses an inference request: the protocol's JSON, followed by binary tensor data if the client
 * declares the JSON's length.
 *
 * <p>Elements are converted to the raw form as they are read, so only the body and the message need
 * memory. Binary tensors are not copied until the message is encoded.
 */
public final class InferRequestReader {
  /** Limits names as for engines: a factory keeps thousands of them for its later parsers. */
  static final JsonFactory JSON =
      JsonFactory.builder()
          // Interning the million names that fit into a body takes many seconds.
          .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
          .enable(StreamReadFeature.USE_FAST_DOUBLE_PARSER)
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
          .streamReadConstraints(StreamReadConstraints.builder().maxNameLength(1024).build())
          .build();

  private static final int MAX_TENSORS = 1024;

  /** A parameter takes about 30 times the memory of its JSON, which the hold does not count. */
  private static final int MAX_PARAMETERS = 16 * MAX_TENSORS;

  private static final int MAX_RANK = 64;
  private static final int NO_BINARY = -1;
  private static final String NOT_AN_OBJECT =
      "the request is neither a JSON object nor an image or recording; `rhizome job submit` also takes a table as FILE.csv, and texts as FILE.txt";

  private final byte[] utf8;
  private final int jsonBytes;
  private final ByteBuffer binary;
  private final int maxBytes;
  private final InFlightBytes.Hold hold;
  private final ModelInferRequest.Builder request = ModelInferRequest.newBuilder();
  private final SortedMap<String, Boolean> binaryOutputs = new TreeMap<>();
  private boolean binaryByDefault;
  private long timeoutMicros;
  private int parameterCount;

  /** The field whose tensors have data. */
  private String tensorField = "inputs";

  private InferRequestReader(
      byte[] utf8, int jsonBytes, ByteBuffer binary, int maxBytes, InFlightBytes.Hold hold) {
    this.utf8 = utf8;
    this.jsonBytes = jsonBytes;
    this.binary = binary;
    this.maxBytes = maxBytes;
    this.hold = hold;
  }

  /**
   * Parses a body.
   *
   * @param jsonBytes the length of the JSON; the rest is binary tensor data
   * @param maxBytes the maximum raw size of a tensor
   * @param hold accounts for the tensors' memory
   * @throws MalformedException naming the invalid field
   */
  public static InferBody read(byte[] body, int jsonBytes, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    return of(body, jsonBytes, maxBytes, hold).read();
  }

  /** Tensors are found by their offsets, which the parser gives only for UTF-8. */
  private static InferRequestReader of(
      byte[] body, int jsonBytes, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    ByteBuffer binary = ByteBuffer.wrap(body, jsonBytes, body.length - jsonBytes);
    if (hasOffsets(body, jsonBytes)) {
      return new InferRequestReader(body, jsonBytes, binary, maxBytes, hold);
    }
    // Decoding needs memory for the characters, too.
    long most = 4L * jsonBytes;
    RefusedException.reserveOrThrow(hold, most);
    try {
      byte[] utf8 =
          TextReader.readAll(new ByteArrayInputStream(body, 0, jsonBytes))
              .getBytes(StandardCharsets.UTF_8);
      hold.shrink(most - utf8.length);
      return new InferRequestReader(utf8, utf8.length, binary, maxBytes, hold);
    } catch (IOException e) {
      throw notJson(body, "the request's JSON " + e.getMessage());
    }
  }

  private static boolean hasOffsets(byte[] body, int jsonBytes) {
    try (JsonParser parser = JSON.createParser(body, 0, jsonBytes)) {
      return !(parser.getInputSource() instanceof Reader);
    } catch (IOException e) {
      return false;
    }
  }

  /** Parses a JSON-only request without memory accounting. */
  public static InferBody read(byte[] json) throws MalformedException, RefusedException {
    return read(json, json.length, Integer.MAX_VALUE - Long.BYTES, CallMemory.hold());
  }

  /** Parses a response, whose outputs become the inputs of the result. */
  static InferBody readResponse(byte[] body, int jsonBytes, int maxBytes, InFlightBytes.Hold hold)
      throws MalformedException, RefusedException {
    if (jsonBytes < 0 || jsonBytes > body.length) {
      throw new MalformedException(
          "a body of %d bytes cannot have %d bytes of JSON".formatted(body.length, jsonBytes));
    }
    InferRequestReader reader = of(body, jsonBytes, maxBytes, hold);
    reader.tensorField = "outputs";
    return reader.read();
  }

  /**
   * Reads {@code parameters.timeout} from the first {@code maxBytes} of a body; 0 if it is not
   * there.
   */
  public static long timeoutMicros(byte[] body, int maxBytes) {
    try (JsonParser json =
        new FilteringParserDelegate(
            JSON.createParser(body, 0, Math.min(body.length, maxBytes)),
            new JsonPointerBasedFilter("/parameters/timeout"),
            TokenFilter.Inclusion.ONLY_INCLUDE_ALL,
            false)) {
      long micros = json.nextLongValue(0);
      // A number at the end of the range may be cut off.
      return json.currentLocation().getByteOffset() < maxBytes ? micros : 0;
    } catch (IOException e) {
      return 0;
    }
  }

  private InferBody read() throws MalformedException, RefusedException {
    int binaryBytes = binary.remaining();
    try (JsonParser parser = JSON.createParser(utf8, 0, jsonBytes)) {
      enterObject(parser);
      JsonObjects.fields("the request's JSON", parser, name -> field(name, parser));
      if (parser.nextToken() != null) {
        throw new MalformedException(
            "the request's JSON goes on after its end: send one request at a time, or a job");
      }
    } catch (JsonProcessingException e) {
      throw JsonErrors.of(e);
    } catch (IOException e) {
      throw new MalformedException("the request's JSON cannot be read: " + e.getMessage(), e);
    }
    if (request.getInputsCount() == 0) {
      throw new MalformedException(tensorField + " is missing or empty");
    }
    if (binary.hasRemaining()) {
      throw new MalformedException(
          "binary_data_size: the inputs' sizes add up to %d bytes, but %d follow the JSON"
              .formatted(binaryBytes - binary.remaining(), binaryBytes));
    }
    return new InferBody(request, new OutputForms(binaryByDefault, binaryOutputs), timeoutMicros);
  }

  private void enterObject(JsonParser parser) throws IOException, MalformedException {
    try {
      if (parser.nextToken() == null) {
        throw new MalformedException("the request is empty");
      }
    } catch (JsonProcessingException e) {
      throw notJson(utf8, NOT_AN_OBJECT);
    }
    if (!parser.isExpectedStartObjectToken()) {
      throw notJson(utf8, NOT_AN_OBJECT);
    }
  }

  /** Names the format of a body if that is known. */
  private static MalformedException notJson(byte[] body, String otherwise) {
    return new MalformedException(
        MediaFormat.of(ByteBuffer.wrap(body))
            .map(format -> "the request is " + format.advice())
            .orElse(otherwise));
  }

  private void field(String name, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    switch (name) {
      case "id" -> request.setId(JsonObjects.text("id", json));
      case "model_version" -> {
        // Only a server's response names its version here. It may become a header.
        if (tensorField.equals("outputs")
            && json.currentToken() == JsonToken.VALUE_STRING
            && json.getText().matches("[\\w.-]{1,64}")) {
          request.setModelVersion(json.getText());
        }
        json.skipChildren();
      }
      case "parameters" -> parameters(readParameters("parameters", json));
      case "inputs", "outputs" ->
          list(name, json, name.equals(tensorField) ? this::input : this::output);
      case PromptFields.NAME, PromptFields.INPUT_TYPE ->
          PromptParameters.merge(request, name, JsonObjects.text(name, json));
      default -> json.skipChildren();
    }
  }

  private interface Element {
    void read(String where, JsonParser json)
        throws IOException, MalformedException, RefusedException;
  }

  private static void list(String where, JsonParser json, Element element)
      throws IOException, MalformedException, RefusedException {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw new MalformedException(where + " must be a list");
    }
    for (int i = 0; json.nextToken() != JsonToken.END_ARRAY; i++) {
      if (i == MAX_TENSORS) {
        throw new MalformedException(where + " has more than " + MAX_TENSORS + " entries");
      }
      element.read(where + "[" + i + "]", json);
    }
  }

  private SortedMap<String, InferParameter> readParameters(String where, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    SortedMap<String, InferParameter> parameters = JsonObjects.parameters(where, json);
    parameterCount += parameters.size();
    if (parameterCount > MAX_PARAMETERS) {
      throw new MalformedException(
          where + ": a request has at most " + MAX_PARAMETERS + " parameters in all");
    }
    return parameters;
  }

  private void parameters(SortedMap<String, InferParameter> given) throws MalformedException {
    InferParameter binary = given.remove("binary_data_output");
    if (binary != null) {
      binaryByDefault = JsonObjects.bool("parameters.binary_data_output", binary);
    }
    InferParameter timeout = given.get("timeout");
    if (timeout != null) {
      timeoutMicros = JsonObjects.whole("parameters.timeout", timeout);
    }
    for (String field : List.of(PromptFields.NAME, PromptFields.INPUT_TYPE)) {
      InferParameter prompt = given.get(field);
      if (prompt != null && prompt.hasStringParam()) {
        PromptParameters.merge(request, field, prompt.getStringParam());
        given.remove(field);
      }
    }
    request.putAllParameters(given);
  }

  private void output(String where, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    InferRequestedOutputTensor.Builder output = InferRequestedOutputTensor.newBuilder();
    SortedMap<String, InferParameter> parameters = new TreeMap<>();
    JsonObjects.fields(
        where,
        json,
        name -> {
          switch (name) {
            case "name" -> output.setName(JsonObjects.text(where + ".name", json));
            case "parameters" -> parameters.putAll(readParameters(where + ".parameters", json));
            default -> json.skipChildren();
          }
        });
    if (output.getName().isEmpty()) {
      throw new MalformedException(where + ".name is missing");
    }
    InferParameter binary = parameters.remove("binary_data");
    if (binary != null) {
      binaryOutputs.put(
          output.getName(), JsonObjects.bool(where + ".parameters.binary_data", binary));
    }
    request.addOutputs(output.putAllParameters(parameters));
  }

  /** An input being parsed. Its fields may come in any order. */
  private final class Input {
    private final String where;
    private final InferInputTensor.Builder tensor = InferInputTensor.newBuilder();
    private final SortedMap<String, InferParameter> parameters = new TreeMap<>();
    private @Nullable Datatype datatype;
    private @Nullable RawTensor data;
    private long laterDataOffset = NO_BINARY;
    private boolean shaped;

    Input(String where) {
      this.where = where;
    }

    void field(String name, JsonParser json)
        throws IOException, MalformedException, RefusedException {
      switch (name) {
        case "name" -> tensor.setName(JsonObjects.text(where + ".name", json));
        case "datatype" -> datatype = datatype(where, json);
        case "shape" -> {
          shape(where, json, tensor);
          shaped = true;
        }
        case "parameters" -> parameters.putAll(readParameters(where + ".parameters", json));
        case "data" -> data(json);
        default -> json.skipChildren();
      }
    }

    private void data(JsonParser json) throws IOException, MalformedException, RefusedException {
      Datatype type = datatype;
      if (type != null) {
        // A parser keeps a string as characters of two bytes.
        long text = type == Datatype.BYTES ? 2L * jsonBytes : 0;
        RefusedException.reserveOrThrow(hold, text);
        RawTensor raw = new RawTensor(where + ".data", type, maxBytes, hold);
        raw.add(json);
        hold.shrink(text);
        data = raw;
      } else {
        // The datatype comes later. Remember the offset and parse the data then.
        laterDataOffset = json.currentTokenLocation().getByteOffset();
        json.skipChildren();
      }
    }

    void end() throws IOException, MalformedException, RefusedException {
      Datatype type = datatype;
      if (tensor.getName().isEmpty()) {
        throw new MalformedException(where + ".name is missing");
      }
      if (type == null) {
        throw new MalformedException(where + ".datatype is missing");
      }
      if (!shaped) {
        throw new MalformedException(where + ".shape is missing");
      }
      if (data == null && laterDataOffset >= 0) {
        int offset = (int) laterDataOffset;
        try (JsonParser parser = JSON.createParser(utf8, offset, jsonBytes - offset)) {
          parser.nextToken();
          data(parser);
        }
      }
      InferParameter binary = parameters.remove("binary_data_size");
      request.addRawInputContents(contents(binary));
      request.addInputs(tensor.setDatatype(type.name()).putAllParameters(parameters).build());
    }

    private ByteString contents(@Nullable InferParameter binary) throws MalformedException {
      RawTensor read = data;
      if (binary != null) {
        if (read != null) {
          throw new MalformedException(
              where + ": data and parameters.binary_data_size exclude each other");
        }
        return binary(where, JsonObjects.whole(where + ".parameters.binary_data_size", binary));
      }
      if (read == null) {
        throw new MalformedException(
            where + ".data is missing, and so is parameters.binary_data_size");
      }
      read.requireShape(tensor.getShapeList());
      return read.bytes();
    }
  }

  private void input(String where, JsonParser json)
      throws IOException, MalformedException, RefusedException {
    Input input = new Input(where);
    JsonObjects.fields(where, json, name -> input.field(name, json));
    input.end();
  }

  private ByteString binary(String where, long size) throws MalformedException {
    if (size > binary.remaining()) {
      throw new MalformedException(
          "%s.parameters.binary_data_size is %d, but only %d bytes are left after the JSON"
              .formatted(where, size, binary.remaining()));
    }
    ByteBuffer piece = binary.slice(binary.position(), (int) size);
    binary.position(binary.position() + (int) size);
    return UnsafeByteOperations.unsafeWrap(piece);
  }

  private static void shape(String where, JsonParser json, InferInputTensor.Builder tensor)
      throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw new MalformedException(where + ".shape must be a list of whole numbers");
    }
    while (json.nextToken() != JsonToken.END_ARRAY) {
      BigInteger dimension = JsonObjects.whole(json);
      if (dimension == null || dimension.signum() < 0 || dimension.bitLength() >= Long.SIZE) {
        throw new MalformedException(
            where
                + ".shape must be a list of whole numbers from 0, not of "
                + (json.currentToken() == JsonToken.VALUE_STRING ? "the text " : "")
                + Excerpt.of(json.getText()));
      }
      if (tensor.getShapeCount() == MAX_RANK) {
        throw new MalformedException(where + ".shape has more than " + MAX_RANK + " dimensions");
      }
      tensor.addShape(dimension.longValue());
    }
  }

  private static Datatype datatype(String where, JsonParser json)
      throws IOException, MalformedException {
    String name = JsonObjects.text(where + ".datatype", json);
    try {
      return Datatype.valueOf(name.toUpperCase(Locale.ROOT));
    } catch (IllegalArgumentException e) {
      throw new MalformedException(
          "%s.datatype: unknown %s; known: %s"
              .formatted(where, Excerpt.of(name), List.of(Datatype.values())),
          e);
    }
  }
}
