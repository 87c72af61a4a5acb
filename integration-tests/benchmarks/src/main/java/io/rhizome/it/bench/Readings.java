// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench;

import java.util.LinkedHashMap;
import java.util.Map;

/** The named values that one row measured, in insertion order. Not thread-safe. */
public final class Readings {
  private final Map<String, Double> values = new LinkedHashMap<>();

  /** Adds or replaces a reading. */
  public Readings with(String name, double value) {
    values.put(name, value);
    return this;
  }

  /** A reading by its name; {@link IllegalArgumentException} if there is none. */
  public double of(String name) {
    Double value = values.get(name);
    if (value == null) {
      throw new IllegalArgumentException("no reading is called " + name);
    }
    return value;
  }

  /** Returns all readings by name. */
  public Map<String, Double> values() {
    return values;
  }
}
