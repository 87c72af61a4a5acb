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
 * A request of Text Embeddings Inference (TEI), as one for {@code /v1/embeddings} or {@code
 * /v1/rerank}.
 */
public final class TeiRequest {
  public static final String EMBED = "/embed";
  public static final String RERANK = "/rerank";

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
          "return_documents");

  private final boolean embeds;
  private final String model;

  /** The JSON of each field that is passed on, as a view of the body. */
  private final Map<String, ByteString> values = new TreeMap<>();

  private boolean normalizes = true;
  private boolean truncates = true;
  private boolean rawScores;
  private String unsupported = "";

  private TeiRequest(boolean embeds, String model) {
    this.embeds = embeds;
    this.model = model;
  }

  /**
   * Reads a body. Returns empty for Cohere's form of {@link #RERANK}, which has no {@code texts}.
   */
  public static Optional<TeiRequest> read(String path, byte[] body) throws MalformedException {
    TeiRequest request =
        new TeiRequest(path.equals(EMBED), JsonRequestBody.read(body).model().orElse(""));
    TaskFields.read(body, (field, json) -> request.readField(field, json, body));
    if (!request.embeds && !request.values.containsKey("documents")) {
      return Optional.empty();
    }
    if (request.embeds && !request.values.containsKey("input")) {
      throw new MalformedException("field 'inputs' is missing; send a text or a list of texts");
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
    } else if (field.equals(Truncation.PERMISSION)) {
      truncates = TaskFields.flag(field, json);
    } else if (field.equals("raw_scores")) {
      rawScores = TaskFields.flag(field, json);
    } else if (field.equals("prompt_name")
        || (field.equals("truncation_direction")
            && !TaskFields.word(json).equalsIgnoreCase("right"))) {
      unsupported = field;
    } else if (field.equals("inputs") || field.equals("texts")) {
      // A later error would have the field's new name.
      InputTexts.skipWhole(field, json);
    }
    json.skipChildren();
    String name = RENAMED.get(field);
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

  /**
   * Begins the answer. TEI's score is the sigmoid of a logit, whatever the model's own activation
   * is.
   */
  public TeiResponse newAnswer(String activation) {
    return new TeiResponse(
        normalizes,
        score ->
            switch (activation) {
              case "Identity" -> scoreOf(score);
              case "Sigmoid" -> rawScores ? logit(score) : score;
              case "Tanh" -> scoreOf(logit((score + 1) / 2) / 2);
              default -> score;
            });
  }

  private double scoreOf(double logit) {
    return rawScores ? logit : 1 / (1 + Math.exp(-logit));
  }

  private static double logit(double share) {
    double inside = Math.max(Float.MIN_VALUE, Math.min(Math.nextDown(1f), share));
    return Math.log(inside / (1 - inside));
  }
}
