// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

/** The names in a model's metadata and configuration by which a client learns what to send. */
public final class MetadataNames {
  /** The input of a language model that takes the prompt. */
  public static final String PROMPT = "text_input";

  /** The parameter with the names of an input matrix's columns, as a JSON list. */
  public static final String COLUMNS = "columns";

  /** The parameter with a classifier's labels in the order of its probabilities, as a JSON list. */
  public static final String CLASSES = "classes";

  /** The parameter with the known texts of each column that also takes others, as a JSON object. */
  public static final String CATEGORIES = "categories";

  /** The parameter of a model that takes image files, with the steps that make its tensor. */
  public static final String PREPROCESS = "preprocess";

  private MetadataNames() {}
}
