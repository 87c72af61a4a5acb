// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.Postprocess;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Finds named entities in texts. The answer for a text is a JSON list, such as {@code
 * [{"label":"PER","score":0.99,"text":"Ada Lovelace","start":0,"end":12}]}; start and end count
 * characters. A word has the class of its first token, and neighbours of one class are one entity,
 * unless a label with {@code B-} begins another.
 */
final class TokenClassification implements ModelTask {
  private static final String LOGITS = "logits";
  private static final String OUTSIDE = "O";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final TextTokenizer tokenizer;
  private final List<String> labels;
  private final int output;

  /** Consecutive words with one label. The score is the sum of their scores. */
  private static final class Entity {
    final String label;
    final int start;
    int end;
    int words;
    double score;

    Entity(String label, int start) {
      this.label = label;
      this.start = start;
    }
  }

  private TokenClassification(TextTokenizer tokenizer, List<String> labels, int output) {
    this.tokenizer = tokenizer;
    this.labels = labels;
    this.output = output;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    var _ = files.config().labels(outputs.get(FloatTensors.find(outputs, LOGITS, 3)));
    return new TaskSpec(
        TaskType.TOKEN_CLASSIFICATION.id(),
        List.of(text),
        List.of(new TensorSpec(TaskOutputs.ENTITIES, Datatype.BYTES, text.shape())));
  }

  static TokenClassification load(TaskFiles files, Manifest manifest) throws IOException {
    return new TokenClassification(
        TextTokenizer.loadWithOffsets(files, manifest.inputs()),
        files.config().labels(),
        FloatTensors.find(manifest.outputs(), LOGITS, 3));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    return tokenizer.run(
        "", inputs.get(0), model, (rows, outputs) -> answer(rows, outputs.get(output)));
  }

  private Tensor answer(List<TextParts.Row> rows, Tensor logits) throws InferenceException {
    int length = Math.toIntExact(logits.shape().get(1));
    FloatBuffer elements = FloatTensors.elements(logits);
    List<String> answers = new ArrayList<>();
    for (int i = 0; i < rows.size(); i++) {
      int first = i * length;
      answers.add(json(rows.get(i).text(), entities(rows.get(i), elements, first)));
    }
    return ByteStrings.ofTexts(TaskOutputs.ENTITIES, List.of((long) rows.size()), answers);
  }

  /** Finds the entities of a text whose scores begin at that row. */
  private List<Entity> entities(TextParts.Row text, FloatBuffer elements, int firstRow)
      throws InferenceException {
    Tokens tokens = text.tokens();
    List<Entity> entities = new ArrayList<>();
    Entity open = null;
    for (int i = 0; i < tokens.count(); i++) {
      Token token = tokens.get(i);
      if (token.text() < 0) {
        continue;
      }
      if (i > 0 && token.isOfSameWord(tokens.get(i - 1))) {
        if (open != null) {
          open.end = token.end();
        }
        continue;
      }
      float[] scores = FloatTensors.row(elements, firstRow + i, labels.size());
      FloatTensors.requireScores(scores, text.element());
      int best = FloatTensors.highest(scores, scores.length);
      String label = labels.get(best);
      String name = label.replaceFirst("^[BI]-", "");
      if (label.equals(OUTSIDE)) {
        open = null;
        continue;
      }
      if (open == null || label.startsWith("B-") || !open.label.equals(name)) {
        open = new Entity(name, token.start());
        entities.add(open);
      }
      open.end = token.end();
      open.words++;
      open.score += Postprocess.Scale.SOFTMAX.apply(scores)[best];
    }
    return entities;
  }

  private static String json(TextTokenizer.Portion text, List<Entity> entities) {
    ArrayNode list = JSON.createArrayNode();
    for (Entity entity : entities) {
      list.addObject()
          .put("label", entity.label)
          .put("score", Math.round(1e6 * entity.score / entity.words) / 1e6)
          .put("text", Tokens.cut(text.text(), entity.start, entity.end))
          .put("start", text.start() + entity.start)
          .put("end", text.start() + entity.end);
    }
    return list.toString();
  }

  @Override
  public OptionalLong costClass(long rowBytes) {
    return TextTokenizer.costClass(rowBytes);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return tokenizer.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(TextTokenizer.TEXT));
  }

  @Override
  public List<PaddingSample> paddingSamples() {
    return tokenizer.paddingSamples();
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
