// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.store.ProcessingStep;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a model's preprocessing and postprocessing steps. */
final class StepOptions {
  @Option(
      names = "--preprocess",
      paramLabel = "STEPS",
      description = {
        "Steps from a PNG or JPEG to the input, as in \"decode(gray) resize(8,8) scale(1/240)\":",
        "decode(gray|rgb) resize(HEIGHT,WIDTH) scale(FACTOR) normalize(MEAN...,STD...)"
            + " layout(CHW|HWC)."
      })
  String preprocess = "";

  @Option(
      names = "--postprocess",
      paramLabel = "STEPS",
      description = "Steps from the first output to classes, as in \"softmax topk(1)\".")
  String postprocess = "";

  @Option(
      names = "--labels",
      paramLabel = "FILE",
      description = "Class names for topk, one per line, class 0 first.")
  @Nullable Path labels;

  List<ProcessingStep> before() {
    return parse("--preprocess", preprocess);
  }

  /** Returns the postprocessing steps, with the labels appended to the last step's arguments. */
  List<ProcessingStep> after() throws IOException {
    List<ProcessingStep> steps = parse("--postprocess", postprocess);
    if (labels == null) {
      return steps;
    }
    if (steps.isEmpty()) {
      throw new ConfigException(
          "--labels are for topk: pass --postprocess \"softmax topk(1)\" too");
    }
    ProcessingStep last = steps.get(steps.size() - 1);
    List<String> arguments = new ArrayList<>(last.arguments());
    List<ProcessingStep> labelled = new ArrayList<>(steps.subList(0, steps.size() - 1));
    arguments.addAll(labels(labels));
    try {
      labelled.add(new ProcessingStep(last.op(), arguments));
    } catch (IllegalArgumentException e) {
      throw new ConfigException(labels + ": " + e.getMessage(), e);
    }
    return labelled;
  }

  /** The lines of a file, without blank ones at its end. */
  private static List<String> labels(Path file) throws IOException {
    List<String> names = TextFiles.read(file).stripTrailing().lines().map(String::strip).toList();
    if (names.isEmpty()) {
      throw new ConfigException(file + ": has no labels; write one for each class, one per line");
    }
    if (names.contains("")) {
      throw new ConfigException(
          "%s:%d: blank; each line is the label of a class, class 0 first"
              .formatted(file, names.indexOf("") + 1));
    }
    return names;
  }

  private static List<ProcessingStep> parse(String option, String text) {
    try {
      return ProcessingStep.parseAll(text);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(option + ": " + e.getMessage(), e);
    }
  }
}
