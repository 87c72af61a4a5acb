// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.node.TextNode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * A request of Text Embeddings Inference (TEI), or Cohere's for embeddings, as one for {@code
 * /v1/embeddings} or {@code /v1/rerank}.
 */
public final class TeiRequest {
  public static final String EMBED = "/embed";
  public static final String RERANK = "/rerank";
  public static final String COHERE_EMBED = "/v2/embed";

  /** The fields that only get another name. */
  private static final Map<String, String> RENAMED =
      Map.of(
          "inputs",
          "input",
          "dimensions",
          "dimensions",
          "query",
          "query",
          "texts",
          "documents",
          "return_text",
          "return_documents",
          ScoreScale.RAW_SCORES,
          ScoreScale.RAW_SCORES);

  private static final Map<String, String> RENAMED_OF_COHERE =
      Map.of("texts", "input", "images", "input", "output_dimension", "dimensions");

  private final boolean embeds;
  private final boolean ofCohere;
  private final String model;

  /** The JSON of each field that is passed on, as a view of the body. */
  private final Map<String, ByteString> values = new TreeMap<>();

  private boolean normalizes = true;
  private boolean truncates = true;

  private String unsupported = "";

  private TeiRequest(String path, String model) {
    this.embeds = !path.equals(RERANK);
    this.ofCohere = path.equals(COHERE_EMBED);
    this.model = model;
  }

  /** Returns whether a path is TEI's or Cohere's for embeddings. */
  public static boolean embedsAt(String path) {
    return path.equals(EMBED) || path.equals(COHERE_EMBED);
  }

  /**
   * Reads a body. Returns empty for Cohere's form of {@link #RERANK}, which has no {@code texts}.
   */
  public static Optional<TeiRequest> read(String path, byte[] body) throws MalformedException {
    TeiRequest request = new TeiRequest(path, JsonRequestBody.read(body).model().orElse(""));
    TaskFields.read(body, (field, json) -> request.readField(field, json, body));
    if (!request.embeds && !request.values.containsKey("documents")) {
      return Optional.empty();
    }
    if (request.embeds && !request.values.containsKey("input")) {
      throw new MalformedException(
          request.ofCohere
              ? "field 'texts' is missing; send a list of texts, or one of images in 'images'"
              : "field 'inputs' is missing; send a text or a list of texts");
    }
    if (!request.unsupported.isEmpty()) {
      throw new MalformedException(
          "field '%s' is not supported; leave it out, and prepare the texts yourself"
              .formatted(request.unsupported));
    }
    return Optional.of(request);
  }

  private void readField(String field, JsonParser json, byte[] body)
      throws IOException, MalformedException {
    int start = (int) json.currentTokenLocation().getByteOffset();
    if (field.equals("normalize")) {
      normalizes = TaskFields.flag(field, json);
    } else if (field.equals(Truncation.PERMISSION) && ofCohere) {
      truncates = !TaskFields.word(json).equals("NONE");
      unsupported = TaskFields.word(json).matches("NONE|END") ? unsupported : field;
    } else if (field.equals("images") && ofCohere) {
      values.put("modality", ByteString.copyFromUtf8("\"image\""));
    } else if (field.equals(Truncation.PERMISSION)) {
      truncates = TaskFields.flag(field, json);
    } else if ((field.equals("truncation_direction")
            && !TaskFields.word(json).equalsIgnoreCase("right"))
        || (field.equals("inputs") && ofCohere)) {
      unsupported = field;
    } else if (field.equals("inputs") || field.equals("texts")) {
      // A later error would have the field's new name.
      InputTexts.skipWhole(field, json);
    }
    json.skipChildren();
    // The model or its engine obeys or refuses the unusual fields.
    String name =
        (ofCohere ? RENAMED_OF_COHERE : RENAMED)
            .getOrDefault(
                field, UnusualFields.has(field) && !field.equals("normalize") ? field : null);
    if ("input".equals(name) && values.containsKey(name)) {
      throw new MalformedException(
          "field '%s' gives the inputs a second time; send one list".formatted(field));
    }
    if (name != null) {
      json.finishToken();
      values.put(
          name,
          UnsafeByteOperations.unsafeWrap(
              body, start, (int) json.currentLocation().getByteOffset() - start));
    }
  }

  /** Empty if the body names none, as is usual: a server of TEI has one model. */
  public String model() {
    return model;
  }

  public TaskRoute route() {
    return embeds ? TaskRoute.EMBEDDINGS : TaskRoute.RERANK;
  }

  /** Returns the body for {@link #route}. */
  public byte[] translate(String name) {
    ByteString body = ByteString.copyFromUtf8("{\"model\":" + TextNode.valueOf(name));
    for (var field : values.entrySet()) {
      body =
          body.concat(ByteString.copyFromUtf8(",\"" + field.getKey() + "\":"))
              .concat(field.getValue());
    }
    String options =
        ",\"truncate\":" + truncates + (embeds && !normalizes ? ",\"normalize\":false}" : "}");
    return body.concat(ByteString.copyFromUtf8(options)).toByteArray();
  }

  /** Begins the answer. */
  public TeiResponse newAnswer() {
    return new TeiResponse(normalizes, ofCohere);
  }
}
