// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a request's tokenized texts in order, a part at a time. Only one part's tokens and model
 * outputs are in memory. Rows of unequal length share a part, padded to the longest, only if that
 * changes no answer. Not thread-safe.
 */
final class TextParts {
  /**
   * One row of a model call.
   *
   * @param element the index of the text in its request
   * @param text the part of the text that was read, to which the tokens' offsets refer
   */
  record Row(int element, TextTokenizer.Portion text, Tokens tokens) {}

  /** Receives the model's outputs for each part. */
  @FunctionalInterface
  interface Listener {
    void ran(List<Row> rows, List<Tensor> outputs) throws InferenceException;
  }

  private final TextTokenizer tokenizer;
  private final ModelCalls model;
  private final Listener listener;
  private final List<Row> rows = new ArrayList<>();
  private int longest;

  TextParts(TextTokenizer tokenizer, ModelCalls model, Listener listener) {
    this.tokenizer = tokenizer;
    this.model = model;
    this.listener = listener;
  }

  /** Adds a row. First runs the earlier rows if it does not fit in their part. */
  void add(Row row) throws InferenceException {
    model.requireWanted();
    int tokens = row.tokens().count();
    boolean mayShare =
        model.hasIndependentRows() && (tokens == longest || mayPad(Math.min(tokens, longest)));
    boolean mismatched = !rows.isEmpty() && !mayShare;
    if (mismatched || rows.size() >= tokenizer.rowsPerCall(Math.max(longest, tokens))) {
      flush();
    }
    rows.add(row);
    longest = Math.max(longest, tokens);
  }

  /** A row without tokens is not padded, because a model would then attend to the padding. */
  private boolean mayPad(int tokens) {
    return tokenizer.hasFixedShape() || (tokens > 0 && model.ignoresPadding());
  }

  /** Runs the rows that have not run yet. There must be at least one. */
  void flush() throws InferenceException {
    List<Tokens> batch = rows.stream().map(Row::tokens).toList();
    listener.ran(List.copyOf(rows), model.run(tokenizer.tensors(batch)));
    rows.clear();
    longest = 0;
  }
}
