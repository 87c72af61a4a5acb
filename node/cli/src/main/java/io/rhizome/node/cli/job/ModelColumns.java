// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.job;

import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What is known of the columns that a model takes.
 *
 * @param names those of its matrix, in order; none for all of the table
 * @param categories the known texts of the columns that also take others
 * @param takesImages true if its input of BYTES takes image files, and so no column
 */
record ModelColumns(List<String> names, Map<String, Set<String>> categories, boolean takesImages) {
  static ModelColumns named(List<String> names) {
    return new ModelColumns(names, Map.of(), false);
  }
}
