// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.steps;

import io.rhizome.store.ProcessingStep;
import java.util.List;

/** Parses a step's arguments. Errors are {@link IllegalArgumentException}s that name the step. */
final class StepArguments {
  private final String where;
  private final ProcessingStep step;
  private final String usage;

  /**
   * Wraps a step.
   *
   * @param list {@code preprocess} or {@code postprocess}
   * @param index the step's zero-based index in that list
   * @param usage the step's syntax, such as {@code resize(HEIGHT,WIDTH)}
   */
  StepArguments(String list, int index, ProcessingStep step, String usage) {
    this.where = list + "[" + index + "] " + step.op();
    this.step = step;
    this.usage = usage;
  }

  int count() {
    return step.arguments().size();
  }

  /** Returns whether the argument starts like a number. */
  boolean isNumber(int index) {
    return text(index, "argument").matches("[-+.0-9].*");
  }

  void requireCount(int count) {
    if (step.arguments().size() != count) {
      throw invalidField("arguments", count + " of them", String.valueOf(step.arguments().size()));
    }
  }

  int integer(int index, String field, int least, int most) {
    String text = text(index, field);
    String range = "a whole number from " + least + " to " + most;
    try {
      int value = Integer.parseInt(text);
      if (value >= least && value <= most) {
        return value;
      }
    } catch (NumberFormatException e) {
      throw invalidField(field, range, text, e);
    }
    throw invalidField(field, range, text);
  }

  /** A decimal, or a fraction such as {@code 1/255}; finite. */
  double number(int index, String field) {
    String text = text(index, field);
    int slash = text.indexOf('/');
    double value;
    try {
      value =
          slash < 0
              ? Double.parseDouble(text)
              : Double.parseDouble(text.substring(0, slash))
                  / Double.parseDouble(text.substring(slash + 1));
    } catch (NumberFormatException e) {
      throw invalidField(field, "a number, or a fraction as in 1/255", text, e);
    }
    if (!Double.isFinite(value)) {
      throw invalidField(field, "a finite number", text);
    }
    return value;
  }

  String oneOf(int index, String field, List<String> known) {
    String text = text(index, field);
    if (!known.contains(text)) {
      throw invalidField(field, "one of " + known, text);
    }
    return text;
  }

  private String text(int index, String field) {
    if (index >= step.arguments().size()) {
      throw invalidField(field, "a value", "nothing");
    }
    return step.arguments().get(index);
  }

  /** Returns the exception for an invalid field. */
  IllegalArgumentException invalidField(String field, String expected, String got) {
    return new IllegalArgumentException(message(field, expected, got));
  }

  private IllegalArgumentException invalidField(
      String field, String expected, String got, Exception cause) {
    return new IllegalArgumentException(message(field, expected, got), cause);
  }

  private String message(String field, String expected, String got) {
    return "%s: %s: expected %s, got %s; usage: %s".formatted(where, field, expected, got, usage);
  }
}
