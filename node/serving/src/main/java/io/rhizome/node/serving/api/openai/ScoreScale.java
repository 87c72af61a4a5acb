// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

/** The scale of a ranker's scores. Clients get them from 0 to 1, or as logits if they ask. */
public enum ScoreScale {
  LOGIT,
  /** The sigmoid of the logit. */
  PROBABILITY,
  TANH;

  /** The request field that asks for logits. */
  public static final String RAW_SCORES = "raw_scores";

  /** Returns the scale of a PyTorch activation, or {@code otherwise} for an unknown name. */
  static ScoreScale ofActivation(String name, ScoreScale otherwise) {
    return switch (name) {
      case "Identity" -> LOGIT;
      case "Sigmoid" -> PROBABILITY;
      case "Tanh" -> TANH;
      default -> otherwise;
    };
  }

  /** Returns whether a score of an unknown scale can only be a logit. */
  public static boolean mustBeLogit(double score) {
    return score < 0 || score > 1;
  }

  /** Converts a score of this scale for a client. */
  public float toClient(double score, boolean raw) {
    if (this == PROBABILITY && !raw) {
      return (float) score;
    }
    double logit =
        switch (this) {
          case LOGIT -> score;
          case PROBABILITY -> logit(score);
          case TANH -> logit((score + 1) / 2) / 2;
        };
    return (float) (raw ? logit : 1 / (1 + Math.exp(-logit)));
  }

  private static double logit(double share) {
    double inside = Math.max(Float.MIN_VALUE, Math.min(Math.nextDown(1f), share));
    return Math.log(inside / (1 - inside));
  }
}
