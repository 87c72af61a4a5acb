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

  /** The limit on windows per request beyond one per text. All windows run as one batch. */
  private static final int MAX_MORE_WINDOWS = 32;

  private final TextTokenizer tokenizer;
  private final int starts;
  private final int ends;

  /** A window of the text with the given index. */
  private record Window(int text, Tokens tokens) {}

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
        TextTokenizer.loadUntruncated(files, manifest.inputs()),
        FloatTensors.find(manifest.outputs(), STARTS, 2),
        FloatTensors.find(manifest.outputs(), ENDS, 2));
  }

  @Override
  public PreparedRequest prepare(List<Tensor> inputs) throws InferenceException {
    String question = ByteStrings.texts(inputs.get(0)).get(0);
    List<String> texts = ByteStrings.texts(inputs.get(1));
    int length = Math.min(WINDOW_TOKENS, tokenizer.limit());
    int overlap = length / 3;
    List<Window> windows = new ArrayList<>();
    for (int i = 0; i < texts.size(); i++) {
      Tokens whole = tokenizer.encode(question, texts.get(i));
      int around = whole.countAround(1);
      if (around + overlap >= length) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input 'question': %d tokens including special tokens, at most %d are allowed"
                .formatted(around, length - overlap - 1));
      }
      tokenizer.requireBatchFits(texts.size(), Math.min(length, whole.count()));
      for (Tokens part : whole.windows(1, length, overlap)) {
        windows.add(new Window(i, part));
      }
      if (windows.size() > i + 1 + MAX_MORE_WINDOWS) {
        throw new InferenceException(
            Code.INVALID_ARGUMENT,
            "input 'text': too long, %d windows of %d tokens up to element %d: send shorter texts, or fewer at once"
                .formatted(windows.size(), length, i));
      }
    }
    return PreparedRequest.of(
        tokenizer.tensors(windows.stream().map(Window::tokens).toList()),
        outputs -> answers(texts, windows, outputs.get(starts), outputs.get(ends)));
  }

  private static List<Tensor> answers(
      List<String> texts, List<Window> windows, Tensor starts, Tensor ends) {
    int length = Math.toIntExact(starts.shape().get(1));
    FloatBuffer startLogits = FloatTensors.elements(starts);
    FloatBuffer endLogits = FloatTensors.elements(ends);
    List<Passage> best = new ArrayList<>(Collections.nCopies(texts.size(), Passage.NONE));
    for (int row = 0; row < windows.size(); row++) {
      Window window = windows.get(row);
      Passage found =
          best(
              texts.get(window.text()),
              window.tokens(),
              FloatTensors.row(startLogits, row, length),
              FloatTensors.row(endLogits, row, length));
      if (found.score() > best.get(window.text()).score()) {
        best.set(window.text(), found);
      }
    }
    float[] scores = new float[texts.size()];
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
  public List<Tensor> example() {
    return List.of(TextTokenizer.example(QUESTION), TextTokenizer.example(TextTokenizer.TEXT));
  }

  @Override
  public void close() {
    tokenizer.close();
  }
}
