// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.storm;

import io.rhizome.it.Checkout;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;

/** Runs the storms in virtual time, which are a program of their own. */
final class VirtualStorms {
  private static final Pattern CLOSING_LINE = Pattern.compile("storm( \\w+=(true|false|[\\d.]+))+");

  private VirtualStorms() {}

  /** Runs the seeds and prints their progress. Returns no readings if the program was aborted. */
  static Map<String, Double> run(Checkout checkout, long firstSeed, int seeds)
      throws IOException, InterruptedException {
    String program = checkout.root().resolve("deploy/storm").toString();
    Process process =
        new ProcessBuilder(program, "--seed=" + firstSeed, "--seeds=" + seeds, "--measure")
            .directory(checkout.root().toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (BufferedReader output = process.inputReader()) {
      String last = "";
      for (String line = output.readLine(); line != null; line = output.readLine()) {
        System.out.println("  " + line);
        last = line;
      }
      // Status 1 reports a miss, which the figures show too.
      return process.waitFor() <= 1 ? parse(last) : Map.of();
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /**
   * Returns the figures of a closing line, with 1 for true and 0 for false; none for other text.
   */
  static Map<String, Double> parse(String line) {
    Map<String, Double> readings = new LinkedHashMap<>();
    if (CLOSING_LINE.matcher(line).matches()) {
      for (String figure : line.substring(line.indexOf(' ') + 1).split(" ", -1)) {
        String[] parts = figure.split("=", -1);
        readings.put(parts[0], Double.valueOf(parts[1].replace("true", "1").replace("false", "0")));
      }
    }
    return readings;
  }
}
