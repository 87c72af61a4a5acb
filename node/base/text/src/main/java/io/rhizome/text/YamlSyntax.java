// SPDX-License-Identifier: Apache-2.0
package io.rhizome.text;

import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.reader.ReaderException;

/** Parses YAML, and reports syntax errors with their line and a remedy. */
final class YamlSyntax {
  static final String NO_BREAK_SPACE =
      "there is a no-break space, as text copied from a web page has; type an ordinary space";

  private static final int MAX_DEPTH = 16;
  private static final int MAX_CHARACTERS = 4 << 20;

  private YamlSyntax() {}

  /** Parses every document; {@link InputException} names line and column. */
  static List<Node> parse(String file, String text) {
    LoaderOptions options = new LoaderOptions();
    options.setMaxAliasesForCollections(0);
    options.setNestingDepthLimit(MAX_DEPTH);
    options.setCodePointLimit(MAX_CHARACTERS);
    List<Node> documents = new ArrayList<>();
    try {
      new Yaml(new SafeConstructor(options))
          .composeAll(new StringReader(text))
          .forEach(documents::add);
    } catch (MarkedYAMLException e) {
      throw new InputException(file + ":" + problem(text, e), e);
    } catch (ReaderException e) {
      long line = 1 + text.codePoints().limit(e.getPosition()).filter(c -> c == '\n').count();
      throw new InputException(
          "%s:%d: the character U+%04X is not allowed; remove it"
              .formatted(file, line, e.getCodePoint()),
          e);
    } catch (YAMLException e) {
      throw new InputException(file + ": " + limit(String.valueOf(e.getMessage())), e);
    }
    return documents;
  }

  private static String problem(String text, MarkedYAMLException e) {
    Mark mark = e.getProblemMark();
    if (mark == null) {
      return " " + e.getProblem();
    }
    int begin = e.getContextMark() == null ? mark.getLine() : e.getContextMark().getLine();
    String place = "%d:%d: ".formatted(mark.getLine() + 1, mark.getColumn() + 1);
    List<String> lines = text.lines().limit(mark.getLine() + 1L).toList();
    // The fault may lie in the line before.
    for (int i = Math.max(0, begin - 1); i < lines.size(); i++) {
      if (lines.get(i).contains("\u00a0")) {
        return "%d: %s".formatted(i + 1, NO_BREAK_SPACE);
      }
      if (lines.get(i).startsWith("```")) {
        return "%d: this line is the fence around quoted code; remove it".formatted(i + 1);
      }
    }
    return begin == mark.getLine()
        ? place + e.getProblem()
        : "%s%s, %s that begins in line %d"
            .formatted(place, e.getProblem(), e.getContext(), begin + 1);
  }

  /** Rewords messages about exceeded limits, in which SnakeYAML names its own options. */
  private static String limit(String message) {
    if (message.contains("aliases")) {
      return "aliases of lists and mappings are not allowed; write them out";
    }
    return message.contains("Depth") ? "nested more than " + MAX_DEPTH + " levels deep" : message;
  }
}
