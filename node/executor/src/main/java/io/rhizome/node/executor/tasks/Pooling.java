// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tasks;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The ways to make one vector of a text's token vectors. sentence-transformers joins the results of
 * several in this order, unless the model lists them in another.
 */
enum Pooling {
  FIRST("cls", "cls_token"),
  MAX("max", "max_tokens"),
  MEAN("mean", "mean_tokens"),
  /** The sum, divided by the square root of the number of tokens. */
  ROOT_MEAN("mean_sqrt_len_tokens", "mean_sqrt_len_tokens"),
  /** Weighs each token by its position, from 1. */
  WEIGHTED_MEAN("weightedmean", "weightedmean_tokens"),
  LAST("lasttoken", "lasttoken");

  static final String FILE = "1_Pooling/config.json";
  private static final String MODE = "pooling_mode";

  private final String mode;
  private final String flag;

  Pooling(String mode, String flag) {
    this.mode = mode;
    this.flag = MODE + "_" + flag;
  }

  /** Reads {@code pooling_mode}, a name or a list of names, or else the older flags. */
  static List<Pooling> of(ModelSettings settings) {
    List<Pooling> chosen = new ArrayList<>();
    JsonNode named = settings.get(MODE);
    if (settings.has(MODE)) {
      for (JsonNode name : named.isArray() ? named : List.of(named)) {
        List<String> known = Arrays.stream(values()).map(pooling -> pooling.mode).toList();
        if (known.contains(name.asText())) {
          chosen.add(values()[known.indexOf(name.asText())]);
        } else {
          settings.refuse(MODE, "known are " + known);
        }
      }
    } else {
      List<String> flags = Arrays.stream(values()).map(pooling -> pooling.flag).toList();
      for (var entry : settings.json().properties()) {
        if (entry.getKey().startsWith(MODE + "_") && !flags.contains(entry.getKey())) {
          settings.refuse(entry.getKey(), "known are " + flags);
        }
      }
      Arrays.stream(values()).filter(way -> settings.flag(way.flag, false)).forEach(chosen::add);
    }
    return chosen.isEmpty() ? List.of(MEAN) : chosen;
  }

  /**
   * Pools the vectors of the tokens in {@code [from, to)}. Gives zeros if there is none.
   *
   * @param size the number of elements of a vector
   */
  double[] pool(FloatBuffer vectors, int from, int to, int size) {
    double[] pooled = new double[size];
    if (from >= to) {
      return pooled;
    }
    int first = this == LAST ? to - 1 : from;
    int end = this == FIRST ? from + 1 : to;
    double weights = 0;
    float[] vector = new float[size];
    for (int token = first; token < end; token++) {
      int weight = this == WEIGHTED_MEAN ? token + 1 : 1;
      weights += weight;
      vectors.get(token * size, vector);
      for (int i = 0; i < size; i++) {
        double next = vector[i];
        pooled[i] =
            this == MAX && token > first ? Math.max(pooled[i], next) : pooled[i] + weight * next;
      }
    }
    double divisor = this == MAX ? 1 : this == ROOT_MEAN ? Math.sqrt(weights) : weights;
    Arrays.setAll(pooled, i -> pooled[i] / divisor);
    return pooled;
  }
}
