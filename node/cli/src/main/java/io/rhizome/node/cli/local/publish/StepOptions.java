// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.text.ConfigException;
import io.rhizome.text.TextFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for a model's preprocessing and postprocessing steps. */
final class StepOptions {
  @Option(
      names = "--preprocess",
      paramLabel = "STEPS",
      description = {
        "Steps from an image file to the input, as in \"decode(gray) resize(8,8) scale(1/240)\":",
        "decode(gray|rgb) resize(HEIGHT,WIDTH) scale(FACTOR) normalize(MEAN...,STD...)"
            + " layout(CHW|HWC)."
      })
  @Nullable String preprocess;

  @Option(
      names = "--postprocess",
      paramLabel = "STEPS",
      description = "Steps from the first output to classes, as in \"softmax topk(1)\".")
  @Nullable String postprocess;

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
    if (labels == null || labels.toString().isEmpty()) {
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

  /**
   * Refuses a version that lacks steps or labels of the one before, because clients would get other
   * answers without a sign. An empty option drops them on purpose, and a task replaces them.
   */
  void requireKept(Manifest earlier, Manifest next) {
    List<String> missing = new ArrayList<>();
    if (preprocess == null && next.preprocess().isEmpty() && !earlier.preprocess().isEmpty()) {
      missing.add("--preprocess " + quote(earlier.preprocess()));
    }
    boolean dropsLast = next.postprocess().isEmpty() && !earlier.postprocess().isEmpty();
    if (postprocess == null && dropsLast) {
      missing.add("--postprocess " + quote(earlier.postprocess()));
    }
    if (labels == null
        && (postprocess == null || !dropsLast)
        && earlier.postprocess().stream().anyMatch(StepOptions::hasLabels)
        && next.postprocess().stream().noneMatch(StepOptions::hasLabels)) {
      missing.add("--labels FILE");
    }
    if (next.task() == null && !missing.isEmpty()) {
      throw new ConfigException(
          "version %d of '%s' has steps that this push would drop; to keep them, add: %s; to drop them, add: %s"
              .formatted(
                  earlier.version(),
                  earlier.name(),
                  String.join(" ", missing),
                  missing.stream()
                      .map(option -> option.replaceFirst(" .*", "="))
                      .collect(Collectors.joining(" "))));
    }
  }

  private static boolean hasLabels(ProcessingStep step) {
    return step.op().equals("topk") && step.arguments().size() > 1;
  }

  private static String quote(List<ProcessingStep> steps) {
    return steps.stream()
        .map(step -> hasLabels(step) ? "topk(" + step.arguments().get(0) + ")" : step.toString())
        .collect(Collectors.joining(" ", "'", "'"));
  }

  /** The lines of a file, without blank ones at its end. */
  private static List<String> labels(Path file) throws IOException {
    LinkedFiles.requireInOwnFolder(file);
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

  private static List<ProcessingStep> parse(String option, @Nullable String text) {
    try {
      return ProcessingStep.parseAll(text == null ? "" : text);
    } catch (IllegalArgumentException e) {
      throw new ConfigException(option + ": " + e.getMessage(), e);
    }
  }
}
