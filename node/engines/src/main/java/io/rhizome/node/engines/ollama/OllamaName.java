// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import io.rhizome.node.models.support.ModelException;
import io.rhizome.text.Excerpt;
import java.nio.file.Path;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A model's full name in Ollama, such as {@code registry.ollama.ai/library/llama3.2:3b}. */
record OllamaName(String host, String namespace, String model, String tag) {
  private static final String HOST = "registry.ollama.ai";
  private static final String NAMESPACE = "library";

  /** No part begins with a dot, so none leaves the directory of manifests. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?:(?:(?:https?://)?(\\w[\\w.:-]{0,349})/)?(\\w[\\w-]{0,79})/)?(\\w[\\w.-]{0,79})(?::(\\w[\\w.-]{0,79}))?");

  private static final Pattern DEFAULTS =
      Pattern.compile("^(https?://)?(registry\\.ollama\\.ai/)?(library/)?");

  /** Reads a name, and fills in Ollama's defaults. */
  static OllamaName parse(String text) throws ModelException {
    Matcher parts = NAME.matcher(text);
    if (!parts.matches()) {
      throw new ModelException(
          ModelException.Code.INVALID,
          Excerpt.of(text) + " is not the name of a model of Ollama, such as llama3.2:3b");
    }
    return new OllamaName(
        Objects.requireNonNullElse(parts.group(1), HOST),
        Objects.requireNonNullElse(parts.group(2), NAMESPACE),
        parts.group(3),
        Objects.requireNonNullElse(parts.group(4), "latest"));
  }

  static boolean isValid(String text) {
    return NAME.matcher(text).matches();
  }

  /** Returns whether Ollama takes two names for the same model. It ignores their case. */
  static boolean isSame(String one, String other) {
    try {
      return parse(one).toString().equalsIgnoreCase(parse(other).toString());
    } catch (ModelException e) {
      return false;
    }
  }

  /** Leaves out Ollama's default host and namespace, as {@code ollama list} does. */
  static String shorten(String text) {
    return DEFAULTS.matcher(text).replaceFirst("");
  }

  /** Returns the manifest's path in the directory of an Ollama before 0.40. */
  Path manifestIn(Path models) {
    return models.resolve("manifests").resolve(host).resolve(namespace).resolve(model).resolve(tag);
  }

  /** The name as {@code ollama list} shows it. */
  @Override
  public String toString() {
    String name = model + ":" + tag;
    if (!host.equalsIgnoreCase(HOST)) {
      return host + "/" + namespace + "/" + name;
    }
    return namespace.equalsIgnoreCase(NAMESPACE) ? name : namespace + "/" + name;
  }
}
