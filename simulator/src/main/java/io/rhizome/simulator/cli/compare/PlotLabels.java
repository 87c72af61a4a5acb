// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.text.Excerpt;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The user's own names for the variants, the swept fields and the measures in plots. */
public final class PlotLabels {
  private static final String VIA = "via ";

  private final Map<String, String> texts = new LinkedHashMap<>();

  /**
   * Reads values of the form {@code NAME=TEXT}. A name may hold an equals sign itself.
   *
   * @throws IllegalArgumentException if no plot of these variants has the name
   */
  public PlotLabels(List<String> labels, List<Variant> variants) {
    Set<String> names = new LinkedHashSet<>();
    variants.forEach(variant -> names.add(withoutVia(variant.arm())));
    variants.forEach(variant -> names.addAll(variant.point().keySet()));
    Stream.of(Measure.values()).forEach(measure -> names.add(measure.key));
    for (String given : labels) {
      String label = withoutVia(given);
      String name =
          names.stream()
              .filter(each -> label.startsWith(each + "="))
              .max(Comparator.comparingInt(String::length))
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "--label: %s names nothing in the plots; write NAME=TEXT with one of %s"
                          .formatted(Excerpt.of(given), String.join(", ", names))));
      if (texts.put(name, label.substring(name.length() + 1)) != null) {
        throw new IllegalArgumentException("--label: '" + name + "' is given twice");
      }
    }
  }

  private static String withoutVia(String name) {
    return name.startsWith(VIA) ? name.substring(VIA.length()) : name;
  }

  /** Returns the label of a swept field or a measure, or else its usual title. */
  String of(String name, String usual) {
    return texts.getOrDefault(name, usual);
  }

  /** Returns the name of a variant in a legend, which leaves out the first swept field. */
  String of(Variant variant) {
    return of(withoutVia(variant.arm()), variant.arm())
        + variant.point().entrySet().stream()
            .skip(1)
            .map(field -> " " + of(field.getKey(), field.getKey()) + "=" + field.getValue())
            .collect(Collectors.joining());
  }
}
