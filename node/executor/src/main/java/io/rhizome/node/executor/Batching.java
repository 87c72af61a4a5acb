// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor;

import java.util.Map;
import java.util.Optional;

/**
 * The decision whether a node joins and splits the requests for one model.
 *
 * @param mostRows the most rows of several requests in one call; 1 if each request runs alone
 * @param independentRows true if rows were shown to get the same answers joined as alone
 * @param reason the reason, for the operator
 */
public record Batching(int mostRows, boolean independentRows, String reason) {
  /** The model parameter that turns batching off. */
  public static final String SWITCH = "batching";

  /** Triton's parameter for the most rows in a batch; 0 turns batching off. */
  public static final String MAX_SIZE = "max_batch_size";

  /** Returns the decision to neither join nor split requests. */
  public static Batching off(String reason) {
    return new Batching(1, false, reason);
  }

  /** Returns the decision of parameters that turn batching off. An invalid value does so too. */
  public static Optional<Batching> forbiddenBy(Map<String, String> parameters) {
    Optional<String> invalid = invalidValueIn(parameters);
    if (invalid.isPresent()) {
      return invalid.map(Batching::off);
    }
    if ("false".equalsIgnoreCase(parameters.get(SWITCH))) {
      return Optional.of(off("the operator set " + SWITCH + "=false"));
    }
    int rows = allowedRows(parameters);
    return rows < 2
        ? Optional.of(off("the operator set " + MAX_SIZE + "=" + rows))
        : Optional.empty();
  }

  /** Describes the first batching parameter that has an invalid value. */
  public static Optional<String> invalidValueIn(Map<String, String> parameters) {
    return mismatch(parameters, SWITCH, "(?i)true|false", "true or false")
        .or(() -> mismatch(parameters, MAX_SIZE, "\\d{1,9}", "from 0 to 999999999"));
  }

  private static Optional<String> mismatch(
      Map<String, String> parameters, String name, String pattern, String expected) {
    return Optional.ofNullable(parameters.get(name))
        .filter(value -> !value.matches(pattern))
        .map(value -> "parameter '%s' must be %s, not '%s'".formatted(name, expected, value));
  }

  /** Returns the most rows that valid parameters allow in a batch. */
  public static int allowedRows(Map<String, String> parameters) {
    String rows = parameters.get(MAX_SIZE);
    return rows == null ? Integer.MAX_VALUE : Integer.parseInt(rows);
  }

  /** Returns a line that begins with "on" or "off", and ends with the reason. */
  public String describe() {
    return (mostRows > 1 ? "on, up to " + mostRows + " rows: " : "off: ") + reason;
  }
}
