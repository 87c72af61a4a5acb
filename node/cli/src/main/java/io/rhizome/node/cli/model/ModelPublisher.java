// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.model;

import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.keys.Identity;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.PushModelResponse;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Builds and signs a manifest and uploads the model. Shared by push and pull. */
final class ModelPublisher {
  @Mixin NodesChoice target = new NodesChoice();
  @Mixin StepOptions steps = new StepOptions();

  @Option(
      names = {"--model-version", "--version"},
      paramLabel = "N",
      description = "The version number (default: the newest known version + 1).")
  long version;

  @Option(
      names = "--input",
      paramLabel = "NAME:TYPE[DIMS]",
      description = {
        "An input, in the model's order, as in pixels:FP32[-1,1,8,8]; repeatable.",
        "Optional for ONNX files."
      })
  List<String> inputs = List.of();

  @Option(
      names = "--output",
      paramLabel = "NAME:TYPE[DIMS]",
      description = {
        "An output, in the model's order, as in logits:FP32[-1,10]; repeatable.",
        "Optional for ONNX files."
      })
  List<String> outputs = List.of();

  @Option(names = "--param", paramLabel = "KEY=VALUE", description = "An engine parameter.")
  Map<String, String> parameters = new TreeMap<>();

  /** Returns true if the options declare both inputs and outputs. */
  boolean describesAll() {
    return !inputs.isEmpty() && !outputs.isEmpty();
  }

  /** Publishes a model under a name, prints where it is, and returns the exit status. */
  int publish(String name, LocalModel local, CommandSpec spec) throws Exception {
    SortedMap<String, String> allParameters = local.parametersWith(parameters);
    List<TensorSpec> in = specs("input", inputs, local.inputs());
    List<TensorSpec> out = specs("output", outputs, local.outputs());
    List<ProcessingStep> before = steps.before();
    List<ProcessingStep> after = steps.after();
    PrintWriter err = spec.commandLine().getErr();
    local.warnings().forEach(err::println);
    OptionWarnings.ofParameters(local.engine(), parameters).forEach(err::println);
    OptionWarnings.ofInputs(local, in).forEach(err::println);
    Optional<RepositoryTask> task =
        before.isEmpty() && after.isEmpty()
            ? RepositoryTask.find(local.repository(), in, out, err)
            : Optional.empty();
    LocalModel model = task.map(found -> local.with(found.files())).orElse(local);
    Identity key = target.node.operator.load();
    List<Manifest.File> described = ModelUpload.describe(model.files());
    AtomicLong newest = new AtomicLong(version - 1);
    int status =
        version > 0
            ? 0
            : target.onEach(
                err,
                (client, prefix) -> {
                  newest.accumulateAndGet(client.newestVersion(name), Math::max);
                  return 0;
                });
    if (status != 0) {
      return status;
    }
    Manifest manifest =
        new Manifest(
            name,
            newest.get() + 1,
            model.engine(),
            described,
            in,
            out,
            allParameters,
            before,
            after,
            task.map(RepositoryTask::spec).orElse(null));
    List<Path> files = List.copyOf(model.files().values());
    return target.onEach(
        err,
        (client, prefix) -> {
          PushModelResponse pushed =
              new ModelUpload(client, key, TransferDisplay.on(err, prefix)).send(manifest, files);
          spec.commandLine()
              .getOut()
              .println(
                  prefix
                      + "pushed %s version %d (%s) to %s"
                          .formatted(
                              pushed.getName(),
                              pushed.getVersion(),
                              Digest.parse(pushed.getManifestId()).shortName(),
                              client.address()));
          pushed.getWarningsList().forEach(text -> err.println(prefix + "warning: " + text));
          // Only a push to several nodes has a prefix.
          if (prefix.isEmpty()) {
            pushed.getSingleCopyWarningsList().forEach(text -> err.println("warning: " + text));
          }
          return 0;
        });
  }

  /** Returns the tensor specs from the options, or from the file if none are given. */
  private static List<TensorSpec> specs(
      String what, List<String> given, List<TensorSpec> declared) {
    if (given.isEmpty() && declared.isEmpty()) {
      throw new ConfigException(
          "describe each %s in the model's order, as in --%s 'x:FP32[-1,10]'; ONNX files need none"
              .formatted(what, what));
    }
    return given.isEmpty() ? declared : given.stream().map(TensorSpec::parse).toList();
  }
}
