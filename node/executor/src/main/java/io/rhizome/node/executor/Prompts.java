// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The texts that an embedder was trained to read before its inputs, such as "query: " in e5.
 *
 * @param byName the prompts of the model's files and of its push; a prompt may be empty
 * @param byDefault the prompt of a request that chooses none; may be empty
 */
public record Prompts(SortedMap<String, String> byName, String byDefault) {
  public static final Prompts NONE = new Prompts(new TreeMap<>(), "");

  /** A manifest has each prompt of its push as a parameter with this prefix before its name. */
  public static final String PARAMETER_PREFIX = "prompt.";

  /** The parameter with the names of the prompts in the model's files, separated by commas. */
  public static final String NAMES_PARAMETER = "prompts";

  /** The names that clients and models have for the prompt of a query. */
  private static final List<String> QUERY = List.of("query", "search_query", "retrieval.query");

  private static final List<String> DOCUMENT =
      List.of("document", "passage", "corpus", "search_document", "retrieval.passage");

  /** Cohere's further input types. A model without such a prompt reads them as any other input. */
  private static final List<String> OTHER_TYPES = List.of("classification", "clustering", "image");

  private static final int MAX_SHOWN = 64;

  /**
   * A request's choice of a prompt.
   *
   * @param name the field {@code prompt_name}: a prompt that the model must have; or empty
   * @param inputType the field {@code input_type}: what the texts are for; or empty
   */
  public record Choice(String name, String inputType) {
    public static final Choice DEFAULT = new Choice("", "");
  }

  public Prompts {
    byName = Collections.unmodifiableSortedMap(new TreeMap<>(byName));
  }

  /** Returns these prompts with those of a manifest's parameters, which win. */
  public Prompts with(Map<String, String> parameters) {
    SortedMap<String, String> all = new TreeMap<>(byName);
    parameters.forEach((key, text) -> {
      if (key.startsWith(PARAMETER_PREFIX)) {
        all.put(key.substring(PARAMETER_PREFIX.length()), text);
      }
    });
    return new Prompts(all, byDefault);
  }

  /**
   * Returns the chosen prompt; {@code INVALID_ARGUMENT} if the model has no such prompt, or if the
   * two fields choose different ones.
   */
  public String choose(Choice choice) throws InferenceException {
    if (choice.name().isEmpty()) {
      return choice.inputType().isEmpty() ? byDefault : forType(choice.inputType());
    }
    String named = byName.get(choice.name());
    if (named == null) {
      throw unknown("prompt_name", choice.name());
    }
    if (!choice.inputType().isEmpty() && !fitsType(choice, named)) {
      throw new InferenceException(
          InferenceException.Code.INVALID_ARGUMENT,
          "field 'input_type' is '%s' and field 'prompt_name' is '%s', which choose different prompts; leave one of them out"
              .formatted(choice.inputType(), choice.name()));
    }
    return named;
  }

  /** A name such as {@code web_search_query} says which of several prompts a query gets. */
  private boolean fitsType(Choice choice, String named) throws InferenceException {
    return (QUERY.contains(choice.inputType()) && choice.name().contains("query"))
        || forType(choice.inputType()).equals(named);
  }

  /** Many models read documents without a prompt, and many read queries in the same way. */
  private String forType(String type) throws InferenceException {
    List<String> synonyms =
        QUERY.contains(type) ? QUERY : DOCUMENT.contains(type) ? DOCUMENT : List.of();
    Optional<String> found =
        Stream.concat(Stream.of(type), synonyms.stream())
            .map(name -> byName.getOrDefault(name, ""))
            .filter(text -> !text.isEmpty())
            .findFirst();
    if (found.isPresent()) {
      return found.get();
    }
    if (synonyms.equals(QUERY) && hasSpecialQueryPrompt()) {
      throw unknown("input_type", type);
    }
    if (!synonyms.isEmpty() || byName.containsKey(type)) {
      return "";
    }
    if (!OTHER_TYPES.contains(type)) {
      throw unknown("input_type", type);
    }
    return byDefault;
  }

  /** Returns whether queries need one of several prompts, such as {@code web_search_query}. */
  private boolean hasSpecialQueryPrompt() {
    return byName.entrySet().stream()
        .anyMatch(prompt -> prompt.getKey().contains("query") && !prompt.getValue().isEmpty());
  }

  private InferenceException unknown(String field, String value) {
    String shown = value.length() > MAX_SHOWN ? value.substring(0, MAX_SHOWN) + "..." : value;
    String remedy =
        byName.isEmpty()
            ? "the model has no prompts; leave the field out, or push an embedder with --prompt NAME=TEXT"
            : "the model has no such prompt; use one of " + byName.keySet();
    return new InferenceException(
        InferenceException.Code.INVALID_ARGUMENT,
        "field '%s' is '%s', but %s".formatted(field, shown, remedy));
  }
}
