// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.config;

import io.rhizome.text.Excerpt;
import io.rhizome.text.Urls;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * An entry of the setting {@code engines}: a URL, then options of {@code rhizome engine add} as
 * words, such as {@code http://10.0.0.7:1234 site=attic only=qwen3:8b path=/v1/summarize}.
 *
 * @param site the site of the engine; empty if the entry names none
 * @param only the models to offer; empty for all
 * @param paths the paths that are allowed in addition to the known inference paths
 */
public record EngineEntry(String url, String site, List<String> only, List<String> paths) {
  /** Nodes route only paths below {@code /v1/} to engines, and have jobs and vision themselves. */
  private static final Pattern PATH =
      Pattern.compile("(?!/v1/(jobs|vision|(un)?load_))/v1(/([A-Za-z0-9_-]+|\\*)){1,16}");

  public EngineEntry {
    only = List.copyOf(only);
    paths = List.copyOf(paths);
    paths.forEach(EngineEntry::requirePath);
  }

  /** Throws {@link IllegalArgumentException} unless an operator may allow this path. */
  public static void requirePath(String path) {
    if (!PATH.matcher(path).matches()) {
      throw new IllegalArgumentException(
          Excerpt.of(path)
              + " cannot be allowed: give a path below /v1/ such as /v1/summarize, whose segments are * or have only letters, digits, dashes and underscores, and which does not begin with jobs, vision, load_ or unload_");
    }
  }

  /** Reads an entry; the message of an {@link IllegalArgumentException} says what is wrong. */
  static EngineEntry parse(String text) {
    String[] words = text.split("\\s+", -1);
    if (Settings.parseUrl(words[0]) == null) {
      throw new IllegalArgumentException(
          Excerpt.of(Urls.withoutLogins(words[0])) + " is not a URL");
    }
    String site = "";
    List<String> only = new ArrayList<>();
    List<String> paths = new ArrayList<>();
    for (String word : List.of(words).subList(1, words.length)) {
      String value = word.substring(word.indexOf('=') + 1);
      if (word.matches("site=.+") && site.isEmpty()) {
        site = value;
      } else if (word.matches("only=.+")) {
        only.add(value);
      } else if (word.matches("path=.+")) {
        paths.add(value);
      } else {
        throw new IllegalArgumentException(
            "after the URL, write site=SITE at most once, only=MODEL or path=PATH, not "
                + Excerpt.of(word));
      }
    }
    return new EngineEntry(words[0], site, only, paths);
  }
}
