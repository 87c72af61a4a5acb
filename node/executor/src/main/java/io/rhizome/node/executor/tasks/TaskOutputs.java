// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

/**
 * The names of task outputs other than {@code classification}. A name determines the output's
 * format.
 */
public final class TaskOutputs {
  /** FP32 [batch, size]: the vector of each text or image. */
  public static final String EMBEDDING = "embedding";

  /** The same for texts, but before the model's module Normalize. It is given only on request. */
  public static final String RAW_EMBEDDING = "raw_embedding";

  /**
   * The same as {@link #EMBEDDING}. An entry node asks for this name if a request chooses a prompt,
   * so that a holder of release 0.6 refuses the request instead of ignoring the choice.
   */
  public static final String PROMPTED_EMBEDDING = "prompted_embedding";

  /**
   * FP32 [batch]: each text's relevance to a query, its rating, or the confidence of its answer.
   */
  public static final String SCORE = "score";

  /** BYTES [batch]: the passage of each text that answers a question; empty if there is none. */
  public static final String ANSWER = "answer";

  /** BYTES [batch]: a JSON list for each text, its members with label, score, text, start, end. */
  public static final String ENTITIES = "entities";

  /** BYTES [batch]: a JSON list for each image, its members with label, score and box. */
  public static final String DETECTIONS = "detections";

  /** BYTES [batch]: the transcript of each recording. */
  public static final String TEXT = "text";

  /** The parameter that tells how a ranker makes a score of a logit: Identity, Sigmoid or Tanh. */
  public static final String ACTIVATION = "activation";

  /** The parameter with the most tokens that a model reads of a text. */
  public static final String TOKEN_LIMIT = "token_limit";

  private TaskOutputs() {}
}
