// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.convert;

import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.Tensor;
import io.rhizome.node.executor.example.Example;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.executor.tasks.TextShapes;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.models.loading.ModelFormat;
import io.rhizome.store.Manifest;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Compares a converted model with its original, through a node's own processing. Blocks. */
public final class ConversionCheck {
  private ConversionCheck() {}

  /**
   * The result of a check that has passed.
   *
   * @param requests the number of compared requests
   * @param example the file of the first one that is small enough to be signed, and is not the
   *     user's
   * @param notes lines for the user
   */
  public record Passed(int requests, Optional<Path> example, List<String> notes) {}

  /**
   * Runs each case that the manifest takes. A model without a task takes no texts or images.
   *
   * @param files the path of each file, by its name in the manifest
   * @param folder an empty folder
   * @throws ConfigException showing the first difference
   */
  public static Passed run(
      Conversion conversion, Manifest manifest, Map<String, Path> files, Path folder)
      throws IOException, InterruptedException {
    if (TableSchema.isIn(manifest)) {
      return new TableCheck(conversion, manifest).run(files, folder);
    }
    int requests = 0;
    Path signed = null;
    try (LocalTrial trial = new LocalTrial()) {
      for (Path file : conversion.cases()) {
        Example example = Example.read(file);
        if (!takes(manifest, example)) {
          continue;
        }
        if (requests++ == 0) {
          trial.load(withTrialInputs(manifest, example, folder), files, folder);
        }
        Optional<String> difference = example.differenceOf(trial.run(example.inputs()), false);
        if (difference.isPresent()) {
          throw failure(
              "the converted model does not answer as %s does. For %s, its %s"
                  .formatted(conversion.library(), describe(file, example), difference.get()));
        }
        if (signed == null
            && Conversion.sampleOf(file).isEmpty()
            && Files.size(file) <= Example.MAX_SIGNED_BYTES) {
          signed = file;
        }
      }
    } catch (InferenceException e) {
      throw failure("the converted model does not run: " + e.getMessage());
    }
    if (requests == 0) {
      throw new ConfigException(
          "the conversion cannot be checked, because no test input fits %s; leave out --input"
              .formatted(manifest.inputs()));
    }
    return new Passed(requests, Optional.ofNullable(signed), List.of());
  }

  /**
   * Checks the fused graph, and else the plain one. Returns the model that passed, with its
   * example.
   *
   * @param report receives lines for the user
   */
  public static Draft chooseGraph(
      Conversion conversion, Draft plain, Path work, Consumer<String> report)
      throws IOException, InterruptedException {
    Optional<Path> fused = conversion.fused();
    if (fused.isPresent()) {
      try {
        return checkAndSign(conversion, plain.withNetwork(fused.get()), work, report);
      } catch (ConfigException e) {
        report.accept("note: the fused graph fails the check, so the plain one is tried");
      }
    }
    return checkAndSign(conversion, plain, work, report);
  }

  private static Draft checkAndSign(
      Conversion conversion, Draft model, Path work, Consumer<String> report)
      throws IOException, InterruptedException {
    Passed check =
        run(conversion, model.manifest(), model.files(), Files.createTempDirectory(work, ""));
    report.accept(
        "checked: %d test requests get the answers of %s"
            .formatted(check.requests(), conversion.library()));
    check.notes().forEach(report);
    if (check.example().isEmpty()) {
      report.accept(
          "note: no test request is small enough to be signed, so nodes only test that the model runs");
      return model;
    }
    return model.withExample(check.example().get());
  }

  /** The load must not fail for zeros, nor for a difference, which gets a better message here. */
  static Manifest withTrialInputs(Manifest model, Example example, Path folder) throws IOException {
    Path file = folder.resolve(Example.FILE);
    new Example(example.inputs(), List.of(), 0).write(file);
    return model.withFiles(
        Stream.concat(
                model.files().stream(),
                ModelUpload.describe(new TreeMap<>(Map.of(Example.FILE, file))).stream())
            .toList());
  }

  private static boolean takes(Manifest manifest, Example example) {
    return Stream.of(
            manifest.inputs(),
            manifest.clientInputs(),
            TextShapes.expected(manifest, example.inputs()))
        .anyMatch(specs ->
            example.inputs().stream()
                .allMatch(input ->
                    specs.stream()
                        .anyMatch(spec ->
                            spec.name().equals(input.name())
                                && spec.datatype() == input.datatype())));
  }

  private static String describe(Path file, Example example) {
    Tensor first = example.inputs().get(0);
    return Conversion.sampleOf(file)
        .map(name -> "sample " + name)
        .orElse("a test input '%s' of the shape %s".formatted(first.name(), first.shape()));
  }

  static ConfigException failure(String cause) {
    return new ConfigException(List.of(cause, "Nothing was pushed. " + ModelFormat.ATTACH));
  }
}
