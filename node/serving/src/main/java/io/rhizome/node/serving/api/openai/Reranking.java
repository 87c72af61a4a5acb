// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.ByteString;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.previous.PreviousResponses;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Reader;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A request to rank documents in the form of Cohere's and Jina's APIs, and its answer. */
final class Reranking implements TaskRequest {
  private static final String QUERY = "query";
  private static final String DOCUMENTS = "documents";

  /** A returned document is written in steps of this size, since escapes can multiply its size. */
  private static final int STEP_CHARACTERS = 4 << 10;

  private String model = "";
  private int topN = Integer.MAX_VALUE;
  private boolean returnsDocuments;
  private boolean hasList;
  private boolean rawScores;

  /** The name of the model's activation; empty if release 0.5 pushed it. */
  private String activation = "";

  private int count;
  private long tokens;

  /** Empty unless the client wants them back. */
  private List<ByteString> documents = List.of();

  private Reranking() {}

  static boolean isOffered(ModelMetadataResponse model) {
    return model.getInputsCount() == 2
        && model.getInputs(0).getName().equals(QUERY)
        && model.getOutputs(0).getName().equals(TaskOutputs.SCORE);
  }

  static Reranking read(byte[] body, ModelMetadataResponse model, ModelInferRequest.Builder request)
      throws MalformedException {
    Reranking ranking = new Reranking();
    ranking.activation =
        model
            .getOutputs(0)
            .getParametersOrDefault(TaskOutputs.ACTIVATION, InferParameter.getDefaultInstance())
            .getStringParam();
    // Cohere and Jina cut long documents by default.
    Truncation.permit(request, true);
    InputTexts query = new InputTexts(QUERY);
    InputTexts documents = new InputTexts(DOCUMENTS);
    TaskFields.read(
        body,
        (field, json) -> {
          switch (field) {
            case "model" -> ranking.model = json.getText();
            case QUERY -> query.add(json);
            case DOCUMENTS -> {
              readDocuments(json, documents);
              ranking.hasList = true;
            }
            case ScoreScale.RAW_SCORES -> ranking.rawScores = TaskFields.flag(field, json);
            case "normalize", "use_activation" -> ranking.rawScores = !TaskFields.flag(field, json);
            case "top_n", "top_k" -> ranking.topN = TaskFields.positive(field, json);
            case "return_documents" -> ranking.returnsDocuments = TaskFields.flag(field, json);
            case Truncation.PERMISSION, "truncation" ->
                Truncation.permit(request, TaskFields.flag(field, json));
            case Truncation.TEXT_TOKENS ->
                request.putParameters(
                    field,
                    InferParameter.newBuilder()
                        .setInt64Param(TaskFields.positive(field, json))
                        .build());
            case "rank_fields" -> requireTextField(json);
            default -> UnusualFields.skipOrRefuse(field, json);
          }
        });
    query.addTo(request, QUERY);
    if (ranking.hasList && documents.texts().isEmpty()) {
      // A search may find nothing. Models take no empty batch, so one text is scored and left out.
      documents.texts().add(ByteString.EMPTY);
      ranking.topN = 0;
    }
    documents.addTo(request, model.getInputs(1).getName());
    ranking.count = documents.texts().size();
    // The model reads the query once with each document.
    ranking.tokens = documents.tokens() + ranking.count * query.tokens();
    ranking.documents = ranking.returnsDocuments ? documents.texts() : List.of();
    return ranking;
  }

  private static void requireTextField(JsonParser json) throws IOException, MalformedException {
    boolean list = json.currentToken() == JsonToken.START_ARRAY;
    while (!list || json.nextToken() != JsonToken.END_ARRAY) {
      if (!list || !TaskFields.word(json).equals("text")) {
        throw TaskFields.wrong("rank_fields", "[\"text\"] or absent", json);
      }
    }
  }

  private static void readDocuments(JsonParser json, InputTexts documents)
      throws IOException, MalformedException {
    if (json.currentToken() != JsonToken.START_ARRAY) {
      throw TaskFields.wrong(DOCUMENTS, "a list", json);
    }
    for (int index = documents.texts().size(); json.nextToken() != JsonToken.END_ARRAY; index++) {
      if (json.currentToken() == JsonToken.START_OBJECT) {
        TaskFields.readObject(
            json,
            (field, value) -> {
              if (field.equals("text")) {
                documents.add(value);
              } else {
                value.skipChildren();
              }
            });
      } else {
        documents.add(json);
      }
      if (documents.texts().size() != index + 1) {
        throw new MalformedException(
            "documents[" + index + "] must be a text, or have one field 'text'");
      }
    }
  }

  @Override
  public long keptBytes() {
    return documents.stream().mapToLong(ByteString::size).sum();
  }

  @Override
  public long tokens() {
    return tokens;
  }

  @Override
  public Body answer(ModelInferResponse response) throws IOException {
    if (response.getRawOutputContentsCount() != 1
        || response.getRawOutputContents(0).size() != count * Float.BYTES) {
      throw new IOException("it has no score for each document");
    }
    PreviousResponses.requireFinite(response.getRawOutputContents(0), count);
    return new Results(
        response
            .getRawOutputContents(0)
            .asReadOnlyByteBuffer()
            .order(ByteOrder.LITTLE_ENDIAN)
            .asFloatBuffer(),
        Truncation.of(response));
  }

  /** Writes the results, the best first. */
  private final class Results extends JsonResponse {
    private final FloatBuffer scores;
    private final ScoreScale scale;
    private final Set<Integer> truncated;
    private final Iterator<Integer> order;
    private final char[] step = new char[STEP_CHARACTERS];

    /** The rest of the document that is being written; null between results. */
    private @Nullable Reader document;

    Results(FloatBuffer scores, Set<Integer> truncated) throws IOException {
      this.scores = scores;
      this.truncated = truncated;
      boolean logits =
          IntStream.range(0, count).anyMatch(i -> ScoreScale.mustBeLogit(scores.get(i)));
      this.scale =
          ScoreScale.ofActivation(activation, logits ? ScoreScale.LOGIT : ScoreScale.PROBABILITY);
      this.order =
          IntStream.range(0, count)
              .boxed()
              .sorted(Comparator.comparingDouble(index -> -scores.get(index)))
              .limit(topN)
              .iterator();
      json.writeArrayFieldStart("results");
    }

    @Override
    boolean writeStep() throws IOException {
      if (document != null) {
        continueDocument(document);
      } else if (order.hasNext()) {
        beginResult(order.next());
      } else {
        json.writeEndArray();
        writeUsage(model, tokens);
        return false;
      }
      return true;
    }

    private void beginResult(int index) throws IOException {
      json.writeStartObject();
      json.writeNumberField("index", index);
      json.writeNumberField("relevance_score", scale.toClient(scores.get(index), rawScores));
      if (truncated.contains(index)) {
        json.writeBooleanField("truncated", true);
      }
      if (returnsDocuments) {
        json.writeObjectFieldStart("document");
        json.writeFieldName("text");
        json.writeRawValue("\"");
        document = new InputStreamReader(documents.get(index).newInput(), StandardCharsets.UTF_8);
      } else {
        json.writeEndObject();
      }
    }

    private void continueDocument(Reader rest) throws IOException {
      // One place stays free, so that a step never ends within a surrogate pair.
      int read = rest.read(step, 0, step.length - 1);
      if (read < 0) {
        json.writeRaw('"');
        json.writeEndObject();
        json.writeEndObject();
        document = null;
        return;
      }
      if (Character.isHighSurrogate(step[read - 1])) {
        step[read++] = (char) rest.read();
      }
      char[] escaped = JsonStringEncoder.getInstance().quoteAsString(new String(step, 0, read));
      json.writeRaw(escaped, 0, escaped.length);
    }
  }
}
