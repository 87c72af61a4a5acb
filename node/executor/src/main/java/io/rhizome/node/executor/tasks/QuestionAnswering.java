// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.ByteStrings;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.steps.Postprocess.Scale;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TaskSpec;
import io.rhizome.store.TensorSpec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Extracts from each text the passage that best answers a question. Long texts are split into
 * overlapping windows, as in transformers.
 */
final class QuestionAnswering implements ModelTask {
  private static final String QUESTION = "question";
  private static final String STARTS = "start_logits";
  private static final String ENDS = "end_logits";
  private static final int WINDOW_TOKENS = 384;
  private static final int MAX_ANSWER_TOKENS = 15;

  /** The longest text. All its tokens are in memory while its windows run. */
  private static final int MAX_TEXT_TOKENS = 16_384;

  /** Texts are tokenized until this many windows wait, which then run side by side. */
  private static final int WINDOWS_IN_MEMORY = 64;

  private final TextTokenizer tokenizer;
  private final int starts;
  private final int ends;

  /** A passage of a text, between two of its tokens; the score is a probability. */
  private record Passage(String text, double score) {
    static final Passage NONE = new Passage("", 0);
  }

  private QuestionAnswering(TextTokenizer tokenizer, int starts, int ends) {
    this.tokenizer = tokenizer;
    this.starts = starts;
    this.ends = ends;
  }

  static TaskSpec describe(TaskFiles files, List<TensorSpec> inputs, List<TensorSpec> outputs)
      throws IOException {
    TensorSpec text = TextTokenizer.text(files, inputs);
    if (text.shape().get(0) != -1) {
      throw new IllegalArgumentException("it takes no batches, which long texts need");
    }
    TokenizerFile tokenizer = new TokenizerFile(files);
    if (tokenizer.padsLeft()) {
      tokenizer
          .with("padding_side")
          .refuse("padding_side", "models that take the question last are not supported");
    }
    FloatTensors.find(outputs, STARTS, 2);
    FloatTensors.find(outputs, ENDS, 2);
    return new TaskSpec(
        TaskType.QUESTION_ANSWERING.id(),
        List.of(new TensorSpec(QUESTION, Datatype.BYTES, List.of(1L)), text),
        List.of(
            new TensorSpec(TaskOutputs.ANSWER, Datatype.BYTES, text.shape()),
            new TensorSpec(TaskOutputs.SCORE, Datatype.FP32, text.shape())));
  }

  static QuestionAnswering load(TaskFiles files, Manifest manifest) throws IOException {
    return new QuestionAnswering(
        TextTokenizer.loadWithOffsets(files, manifest.inputs()),
        FloatTensors.find(manifest.outputs(), STARTS, 2),
        FloatTensors.find(manifest.outputs(), ENDS, 2));
  }

  @Override
  public List<Tensor> run(List<Tensor> inputs, ModelCalls model) throws InferenceException {
    TextTokenizer.Portion question =
        tokenizer.beginning(ByteStrings.utf8Elements(inputs.get(0)).get(0), WINDOW_TOKENS);
    List<ByteBuffer> texts = ByteStrings.utf8Elements(inputs.get(1));
    List<Passage> best = new ArrayList<>(Collections.nCopies(texts.size(), Passage.NONE));
    List<TextParts.Row> windows = new ArrayList<>();
    for (int i = 0; i < texts.size(); i++) {
      TextTokenizer.Portion text = tokenizer.beginning(texts.get(i), MAX_TEXT_TOKENS);
      for (Tokens window : windows(question, text, i)) {
        windows.add(new TextParts.Row(i, text, window));
      }
      if (windows.size() >= WINDOWS_IN_MEMORY || i == texts.size() - 1) {
        search(windows, model, best);
        windows.clear();
      }
    }
    return answers(best);
  }

  /**
   * Replaces the best passage of each text if a window has a better one. The earliest wins a tie.
   */
  private void search(List<TextParts.Row> windows, ModelCalls model, List<Passage> best)
      throws InferenceException {
    Passage[] found = new Passage[windows.size()];
    TextParts.run(
        tokenizer,
        model,
        windows.stream().mapToInt(window -> window.tokens().count()).toArray(),
        i -> new TextParts.Row(i, windows.get(i).text(), windows.get(i).tokens()),
        (rows, outputs) -> findPassages(rows, outputs, found));
    for (int i = 0; i < found.length; i++) {
      int text = windows.get(i).element();
      if (Double.isNaN(found[i].score())) {
        throw InferenceException.notANumber(text, Double.NaN);
      }
      if (found[i].score() > best.get(text).score()) {
        best.set(text, found[i]);
      }
    }
  }

  private List<Tokens> windows(
      TextTokenizer.Portion question, TextTokenizer.Portion text, int element)
      throws InferenceException {
    int length = Math.min(WINDOW_TOKENS, tokenizer.limit());
    int overlap = length / 3;
    Tokens whole = tokenizer.encode(question.text(), text.text());
    int around = whole.countAround(1);
    if (around + overlap >= length) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input 'question': %s%d tokens including special tokens, at most %d are allowed"
              .formatted(question.whole() ? "" : "over ", around, length - overlap - 1));
    }
    if (!question.whole()) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input 'question': over %d characters: send a shorter one"
              .formatted(question.text().length()));
    }
    if (!text.whole() || whole.count() - around > MAX_TEXT_TOKENS) {
      throw new InferenceException(
          Code.INVALID_ARGUMENT,
          "input 'text': element %d is too long, at most %d tokens are allowed: send it as several texts"
              .formatted(element, MAX_TEXT_TOKENS));
    }
    return whole.windows(1, length, overlap);
  }

  /** Stores the best passage of each of these windows. */
  private void findPassages(List<TextParts.Row> windows, List<Tensor> outputs, Passage[] found) {
    int length = Math.toIntExact(outputs.get(starts).shape().get(1));
    FloatBuffer startLogits = FloatTensors.elements(outputs.get(starts));
    FloatBuffer endLogits = FloatTensors.elements(outputs.get(ends));
    for (int row = 0; row < windows.size(); row++) {
      TextParts.Row window = windows.get(row);
      found[window.element()] =
          best(
              window.text().text(),
              window.tokens(),
              FloatTensors.row(startLogits, row, length),
              FloatTensors.row(endLogits, row, length));
    }
  }

  private static List<Tensor> answers(List<Passage> best) {
    float[] scores = new float[best.size()];
    for (int i = 0; i < scores.length; i++) {
      scores[i] = (float) best.get(i).score();
    }
    return List.of(
        ByteStrings.ofTexts(
            TaskOutputs.ANSWER,
            List.of((long) scores.length),
            best.stream().map(Passage::text).toList()),
        FloatTensors.ofScores(TaskOutputs.SCORE, scores));
  }

  /** The likeliest passage of a window, widened to whole words. */
  private static Passage best(String text, Tokens tokens, float[] starts, float[] ends) {
    double[] first = probabilities(tokens, starts);
    double[] last = probabilities(tokens, ends);
    if (Double.isNaN(first[0] + last[0])) {
      return new Passage("", Double.NaN);
    }
    int start = 0;
    int end = 0;
    double score = 0;
    for (int i = 1; i < tokens.count(); i++) {
      for (int j = i; j < Math.min(i + MAX_ANSWER_TOKENS, tokens.count()); j++) {
        if (first[i] * last[j] > score) {
          score = first[i] * last[j];
          start = i;
          end = j;
        }
      }
    }
    if (score == 0) {
      return Passage.NONE;
    }
    while (tokens.get(start - 1).isOfSameWord(tokens.get(start))) {
      start--;
    }
    while (end + 1 < tokens.count() && tokens.get(end).isOfSameWord(tokens.get(end + 1))) {
      end++;
    }
    return new Passage(Tokens.cut(text, tokens.get(start).start(), tokens.get(end).end()), score);
  }

  /** Probabilities of the text's tokens, and of the first one, which stands for no answer. */
  private static double[] probabilities(Tokens tokens, float[] logits) {
    for (int i = 1; i < logits.length; i++) {
      if (i >= tokens.count() || tokens.get(i).text() != 1) {
        logits[i] = Float.NEGATIVE_INFINITY;
      }
    }
    return Scale.SOFTMAX.apply(logits);
  }

  @Override
  public RowCost rowCost(List<Tensor> tensors) {
    return tokenizer.rowCost(tensors);
  }

  @Override
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(QUESTION), TextTokenizer.example(TextTokenizer.TEXT));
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
