// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.text;

import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Maps the names that engines give their models to names that the mesh allows. A pure function, so
 * that every node maps a client's name alike, without asking the engine's node. A name that the
 * mesh allows stays as it is.
 */
public final class ModelNaming {
  private static final int MAX_LENGTH = 64;
  private static final int HASH_LENGTH = 8;
  private static final Pattern ALLOWED = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]*");
  private static final Pattern DIRECTORIES =
      Pattern.compile("^([A-Za-z]:\\\\|/|~/|\\.\\.?/).*[/\\\\]|^/");
  private static final Pattern DEFAULT_TAG = Pattern.compile(":latest$");
  private static final Pattern NOT_ALLOWED = Pattern.compile("[^A-Za-z0-9._-]+");
  private static final Pattern NOT_AT_THE_START = Pattern.compile("^[._-]+");
  private static final Pattern ASCII = Pattern.compile("\\p{ASCII}*");

  private ModelNaming() {}

  /**
   * The name in the mesh of a model that an engine calls {@code ownName}: {@code llama3.2-3b} for
   * {@code llama3.2:3b}, {@code Qwen-Qwen3-8B} for {@code Qwen/Qwen3-8B}, {@code tiny.gguf} for
   * {@code /models/tiny.gguf}. Ollama's default tag {@code :latest} is left out.
   *
   * <p>A name that would be too long, or that has letters beyond ASCII, ends with the start of its
   * digest, so that it stays unique.
   */
  public static String meshName(String ownName) {
    if (ownName.length() <= MAX_LENGTH && ALLOWED.matcher(ownName).matches()) {
      return ownName;
    }
    String name = DIRECTORIES.matcher(ownName).replaceFirst("");
    name = DEFAULT_TAG.matcher(name).replaceFirst("");
    name = NOT_ALLOWED.matcher(name).replaceAll("-");
    name = NOT_AT_THE_START.matcher(name).replaceFirst("");
    if (!name.isEmpty() && name.length() <= MAX_LENGTH && ASCII.matcher(ownName).matches()) {
      return name;
    }
    String hash =
        Digest.sha256(ownName.getBytes(StandardCharsets.UTF_8))
            .toString()
            .substring(0, HASH_LENGTH);
    String start = name.substring(0, Math.min(name.length(), MAX_LENGTH - HASH_LENGTH - 1));
    return start.isEmpty() ? "model-" + hash : start + "-" + hash;
  }
}
