// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.List;

/**
 * The choices of one request within its model's task.
 *
 * @param outputs the names of the requested outputs; empty for the usual ones
 * @param textTokens the most tokens that a ranker reads of each text; 0 for as many as fit
 * @param prompt the prompt that an embedder puts before each text
 */
public record TaskOptions(List<String> outputs, int textTokens, Prompts.Choice prompt) {
  /** Options with the model's default prompt. */
  public TaskOptions(List<String> outputs, int textTokens) {
    this(outputs, textTokens, Prompts.Choice.DEFAULT);
  }
}
