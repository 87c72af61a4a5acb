// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.compare;

import io.rhizome.simulator.mesh.MeshResult;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleConsumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One combination of scenario, router, placement rule and swept values.
 *
 * @param arm the scenario, router and placement rule, as far as they were chosen
 * @param router empty if the policy documents select it
 * @param placement empty if the policy documents select it
 * @param point the value of each swept field, in the order of the sweeps
 * @param arguments the arguments of {@code rhizome sim run} that select only this variant
 * @param inputs the SHA-256 of each file that it reads, by its name
 */
public record Variant(
    String arm,
    String scenario,
    String router,
    String placement,
    Map<String, String> point,
    List<String> arguments,
    Map<String, String> inputs,
    Runner runner) {
  private static final Pattern PLAIN_WORD = Pattern.compile("[\\w./:=,%+@-]+");

  /** Runs a variant. Several threads may call it at once. */
  interface Runner {
    /** Runs one seed, and tells {@code progress} the share that is done. */
    Result run(Variant variant, long seed, DoubleConsumer progress) throws IOException;

    WarmUp warmUp();
  }

  /** A finished run. Only a mesh scenario has details, which are dropped once they are written. */
  record Result(VariantRun run, @Nullable MeshResult details) {}

  /** Runs one seed on this thread, and returns its finite figures under their names in JSON. */
  public Map<String, Object> measure(long seed) throws IOException {
    VariantRun run = runner.run(this, seed, share -> {}).run();
    Map<String, Object> figures = new LinkedHashMap<>();
    figures.put("requests", run.totals().requests());
    run.measures()
        .forEach((measure, value) -> {
          if (Double.isFinite(value)) {
            figures.put(measure.key, value);
          }
        });
    figures.put("hash", run.hash());
    figures.put("release", Provenance.release());
    figures.put("inputs", inputs);
    return figures;
  }

  /** Returns the name in tables. */
  String name() {
    return name(0);
  }

  /** Returns the name without the first so many swept fields. */
  String name(int skipped) {
    return arm
        + point.entrySet().stream()
            .skip(skipped)
            .map(field -> " " + field.getKey() + "=" + field.getValue())
            .collect(Collectors.joining());
  }

  /** Returns the shell command that repeats one run. */
  String replay(long seed) {
    return arguments.stream()
        .map(word ->
            PLAIN_WORD.matcher(word).matches() ? word : "'" + word.replace("'", "'\\''") + "'")
        .collect(Collectors.joining(" ", "rhizome sim run ", " --seeds " + seed));
  }
}
