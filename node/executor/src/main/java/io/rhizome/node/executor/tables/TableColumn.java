// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.tables;

import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.InferenceException.Code;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The values that the original of a model takes in one column.
 *
 * @param takesUnknown false if a value must be one of the texts, ids or numbers
 * @param holdsWords true if a vectorizer reads it, for which an empty text is not a missing one
 * @param foldsCase true if the model reads it only in small letters
 * @param poles refused numbers between the lowest and the highest
 * @param ids the categories, if they are too long for FP64
 * @param numbers the categories, if they are other numbers
 */
public record TableColumn(
    String name,
    boolean takesMissing,
    boolean takesUnknown,
    boolean holdsWords,
    boolean foldsCase,
    double lowest,
    double highest,
    Set<Double> poles,
    Set<String> texts,
    NavigableSet<Long> ids,
    NavigableSet<Double> numbers) {
  private static final int MAX_SHOWN_CHARS = 64;

  /** Any larger power of ten is not exact in FP64. */
  private static final double MAX_SCALE = 1e22;

  public TableColumn {
    Objects.requireNonNull(name, "name");
    poles = Set.copyOf(poles);
    texts = Set.copyOf(texts);
    ids = new TreeSet<>(ids);
    // Adding 0 turns -0 into 0.
    numbers =
        numbers.stream().map(number -> number + 0.0).collect(Collectors.toCollection(TreeSet::new));
  }

  void checkNumber(double value, int row) throws InferenceException {
    if (Double.isNaN(value)) {
      checkMissing(row);
    } else if (!takesUnknown && !numbers.contains(value + 0.0)) {
      throw unknown(shown(value), row);
    } else if (value < lowest || value > highest) {
      String least = lowest == Double.MIN_VALUE ? "above 0" : "of at least " + shown(lowest);
      throw refusal(
          row,
          "the model does not take %s; send a number %s"
              .formatted(shown(value), value < lowest ? least : "of at most " + shown(highest)));
    } else if (!poles.isEmpty() && poles.contains(value + 0.0)) {
      throw refusal(row, "the model does not take %s; send another number".formatted(shown(value)));
    }
  }

  void checkId(long value, int row) throws InferenceException {
    if (!takesUnknown && !ids.contains(value)) {
      throw unknown(Long.toString(value), row);
    }
  }

  void checkText(ByteBuffer utf8, int row) throws InferenceException {
    if (!utf8.hasRemaining() && !holdsWords) {
      checkMissing(row);
    } else if (!takesUnknown) {
      String text = StandardCharsets.UTF_8.decode(utf8).toString();
      if (!texts.contains(text)) {
        throw unknown("'" + text.substring(0, Math.min(text.length(), MAX_SHOWN_CHARS)) + "'", row);
      }
    }
  }

  /**
   * Returns the number that a client of FP32 means: the category that rounds to it, or else its
   * shortest decimal. 26.1 may lie on a tree's threshold, and 26.100000381 beyond it.
   */
  double widen(float value, int row) throws InferenceException {
    double exact = value;
    if (!numbers.isEmpty()) {
      List<Double> meant =
          roundingAlike(numbers, exact + 0.0, category -> category.floatValue() == value);
      if (meant.size() > 1) {
        throw refusal(row, value + " does not tell which category is meant; send it as FP64");
      }
      if (meant.size() == 1) {
        return meant.get(0);
      }
    }
    for (double scale = 1; scale <= MAX_SCALE; scale *= 10) {
      double decimal = Math.rint(exact * scale) / scale;
      if ((float) decimal == value) {
        return decimal;
      }
    }
    return exact;
  }

  /** Returns up to two of the known values that round to a number, which lie next to it. */
  static <T> List<T> roundingAlike(NavigableSet<T> known, T number, Predicate<T> roundsToIt) {
    List<T> found = new ArrayList<>();
    for (Set<T> side :
        List.of(known.headSet(number, false).descendingSet(), known.tailSet(number, true))) {
      for (T value : side) {
        if (found.size() == 2 || !roundsToIt.test(value)) {
          break;
        }
        found.add(value);
      }
    }
    return found;
  }

  private void checkMissing(int row) throws InferenceException {
    if (!takesMissing) {
      throw refusal(row, "the value is missing; send one, or train the model with an imputer");
    }
  }

  private InferenceException unknown(String value, int row) {
    return refusal(
        row, value + " is an unknown category; send only values that the model was trained with");
  }

  InferenceException refusal(int row, String cause) {
    return new InferenceException(
        Code.INVALID_ARGUMENT, "row %d, column '%s': %s".formatted(row, name, cause));
  }

  private static String shown(double value) {
    return value == Math.rint(value) && Math.abs(value) < 1e18
        ? Long.toString((long) value)
        : Double.toString(value);
  }
}
