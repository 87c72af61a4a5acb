// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A label selector, such as {@code tier in (edge, hub) && region = "eu"}. Terms use {@code =},
 * {@code !=}, {@code in (..)} or {@code not in (..)}, and all must hold. A missing label equals no
 * value. Immutable.
 */
public final class LabelExpression {
  private static final Pattern TOKEN =
      Pattern.compile("\\s*(?:(\"[^\"]*\")|([A-Za-z0-9_./-]+)|(&&|!=|[=(),]))");

  private final List<Term> terms;

  private record Term(String label, boolean wanted, List<String> values) {
    boolean holds(Map<String, String> labels) {
      String value = labels.get(label);
      return (value != null && values.contains(value)) == wanted;
    }
  }

  private LabelExpression(List<Term> terms) {
    this.terms = List.copyOf(terms);
  }

  /** Returns whether a node with these labels is selected. */
  public boolean matches(Map<String, String> labels) {
    return terms.stream().allMatch(term -> term.holds(labels));
  }

  /** The values that the terms name, by their labels. */
  public SortedMap<String, List<String>> namedValues() {
    SortedMap<String, List<String>> named = new TreeMap<>();
    terms.forEach(term ->
        named.computeIfAbsent(term.label(), any -> new ArrayList<>()).addAll(term.values()));
    return named;
  }

  /** Parses an expression; the {@link IllegalArgumentException} gives the error's position. */
  public static LabelExpression parse(String text) {
    Reader reader = new Reader(text);
    List<Term> terms = new ArrayList<>();
    do {
      terms.add(reader.term());
    } while (reader.tryConsume("&&"));
    reader.end();
    return new LabelExpression(terms);
  }

  private static final class Reader {
    private final String text;
    private final Matcher matcher;
    private String token = "";

    Reader(String text) {
      this.text = text.strip();
      this.matcher = TOKEN.matcher(this.text);
      advance();
    }

    private void advance() {
      int at = token.isEmpty() ? 0 : matcher.end();
      if (at == text.length()) {
        token = "";
        return;
      }
      if (!matcher.region(at, text.length()).lookingAt()) {
        throw syntaxError(at, "cannot be read here");
      }
      token = matcher.group().strip();
    }

    Term term() {
      String label = word("a label");
      if (tryConsume("=")) {
        return new Term(label, true, List.of(word("a value")));
      }
      if (tryConsume("!=")) {
        return new Term(label, false, List.of(word("a value")));
      }
      boolean wanted = !tryConsume("not");
      expect("in", "=, !=, in (..) or not in (..)");
      expect("(", "'('");
      List<String> values = new ArrayList<>();
      do {
        values.add(word("a value"));
      } while (tryConsume(","));
      expect(")", "',' or ')'");
      return new Term(label, wanted, List.copyOf(values));
    }

    boolean tryConsume(String wanted) {
      if (!token.equals(wanted)) {
        return false;
      }
      advance();
      return true;
    }

    void end() {
      if (!token.isEmpty()) {
        throw syntaxError(position(), "'&&' or the end is expected here");
      }
    }

    private void expect(String wanted, String what) {
      if (!tryConsume(wanted)) {
        throw syntaxError(position(), what + " is expected here");
      }
    }

    private String word(String what) {
      String found = token;
      boolean quoted = found.startsWith("\"");
      if (found.isEmpty() || (!quoted && !Character.isLetterOrDigit(found.charAt(0)))) {
        throw syntaxError(position(), what + " is expected here");
      }
      advance();
      return quoted ? found.substring(1, found.length() - 1) : found;
    }

    private int position() {
      return token.isEmpty() ? text.length() : matcher.end() - token.length();
    }

    private IllegalArgumentException syntaxError(int at, String what) {
      return new IllegalArgumentException(
          "at character %d of '%s': %s; for example: tier in (edge, hub) && region = \"eu\""
              .formatted(at + 1, text, what));
    }
  }
}
