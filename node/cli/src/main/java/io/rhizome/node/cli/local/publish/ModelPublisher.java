// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import io.rhizome.client.calls.LinkedFiles;
import io.rhizome.client.calls.ModelUpload;
import io.rhizome.node.cli.local.convert.Conversion;
import io.rhizome.node.cli.local.convert.ConversionCheck;
import io.rhizome.node.cli.local.convert.Draft;
import io.rhizome.node.cli.model.CurrentVersions;
import io.rhizome.node.cli.options.NodesChoice;
import io.rhizome.node.cli.options.VectorsOption;
import io.rhizome.node.cli.output.TransferDisplay;
import io.rhizome.node.executor.InferenceException;
import io.rhizome.node.executor.trial.LocalTrial;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.models.importing.ServerModel;
import io.rhizome.node.models.loading.ModelFile;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.store.Digest;
import io.rhizome.store.Manifest;
import io.rhizome.store.ProcessingStep;
import io.rhizome.store.TensorSpec;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.PushModelResponse;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Builds and signs a manifest and uploads the model. Shared by push and pull. */
final class ModelPublisher {
  @Mixin NodesChoice target = new NodesChoice();
  @Mixin StepOptions steps = new StepOptions();
  @Mixin ConversionOptions conversion = new ConversionOptions();

  @Mixin VectorsOption vectors = new VectorsOption();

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

  @Option(
      names = "--truncate",
      description = "Cut texts that are too long for the model, unless a request forbids that.")
  boolean truncate;

  @Option(
      names = "--prompt",
      paramLabel = "NAME=TEXT",
      description = {
        "A text that an embedder reads before the inputs of requests with that input_type or prompt_name; repeatable.",
        "For e5: --prompt 'query=query: ' --prompt 'passage=passage: '."
      })
  Map<String, String> prompts = new TreeMap<>();

  @Option(
      names = "--example",
      paramLabel = "FILE",
      description =
          "An inference request as JSON, with which nodes test the model. With \"outputs\" it also has the answer.")
  @Nullable Path example;

  @Option(
      names = "--dry-run",
      description =
          "Read the model, convert and check it if necessary, and push nothing. A conversion may still install PyTorch.")
  boolean dryRun;

  /** Returns true if the options declare both inputs and outputs. */
  boolean describesAll() {
    return !inputs.isEmpty() && !outputs.isEmpty();
  }

  /** Fails before a long conversion if the push would fail for its name, key or node. */
  int requireReachable(String name, PrintWriter err) throws Exception {
    Manifest.requireName("model name", name);
    if (dryRun) {
      return 0;
    }
    var _ = target.node.operator.load();
    return findNewest(name, new AtomicLong(), err);
  }

  private int findNewest(String name, AtomicLong newest, PrintWriter err) throws Exception {
    return target.onEach(
        err,
        (client, prefix) -> {
          newest.accumulateAndGet(client.newestVersion(name), Math::max);
          return 0;
        });
  }

  /** Publishes a model under a name, prints where it is, and returns the exit status. */
  int publish(String name, LocalModel local, WorkFolder work, CommandSpec spec) throws Exception {
    PrintWriter err = spec.commandLine().getErr();
    conversion.noteUnusedSamples(err);
    Draft draft = describe(name, local, steps.before(), steps.after(), err);
    int status = conversion.quantizes() ? requireReachable(name, err) : 0;
    return status != 0 ? status : send(draft, version, work, spec);
  }

  /** Publishes a converted model if it answers as its original does. */
  int publishConverted(
      String name, LocalModel local, Conversion converted, WorkFolder work, CommandSpec spec)
      throws Exception {
    PrintWriter err = spec.commandLine().getErr();
    Draft draft = describe(name, local, steps.before(), steps.after(), err);
    return send(
        ConversionCheck.chooseGraph(converted, draft, work.newFolder(), err::println),
        version,
        work,
        spec);
  }

  /** Publishes a model with the settings that it has in another server. Options override them. */
  int publishOfServer(String name, ServerModel model, WorkFolder work, CommandSpec spec)
      throws Exception {
    PrintWriter err = spec.commandLine().getErr();
    conversion.noteUnusedSamples(err);
    model.notes().forEach(note -> err.println("note: " + note));
    boolean described = describesAll() || !(model.inputs().isEmpty() || model.outputs().isEmpty());
    LocalModel local =
        LocalModel.read(model.file(), described, model.folder())
            .withTensors(model.inputs(), model.outputs())
            .withParameters(model.parameters())
            .with(model.files());
    List<ProcessingStep> before = steps.before().isEmpty() ? model.preprocess() : steps.before();
    List<ProcessingStep> after = steps.after().isEmpty() ? model.postprocess() : steps.after();
    Draft draft = describe(name, local, before, after, err);
    if (dryRun && example == null && local.engine().equals(ModelFile.ONNX)) {
      // Only a load shows whether the server's settings fit the file.
      try (LocalTrial trial = new LocalTrial()) {
        trial.load(draft.manifest(), draft.files(), work.newFolder());
      } catch (InferenceException e) {
        throw new ConfigException(name + " does not load: " + e.getMessage(), e);
      }
    }
    return send(draft, version > 0 ? version : model.version(), work, spec);
  }

  private Draft describe(
      String name,
      LocalModel local,
      List<ProcessingStep> before,
      List<ProcessingStep> after,
      PrintWriter err)
      throws IOException {
    SortedMap<String, String> allParameters = new TreeMap<>(local.parametersWith(parameters));
    List<TensorSpec> in = specs("input", inputs, local.inputs());
    List<TensorSpec> out = specs("output", outputs, local.outputs());
    OptionChecks.requireKnown(local.engine(), parameters);
    OptionChecks.ofInputs(local, inputs.isEmpty() ? List.of() : in).forEach(err::println);
    Optional<RepositoryTask> task =
        before.isEmpty() && after.isEmpty()
            ? RepositoryTask.find(local.repository(), in, out, err)
            : Optional.empty();
    task.ifPresent(found -> allParameters.putAll(found.parameters()));
    allParameters.putAll(
        OptionChecks.ofPrompts(
            prompts, task.map(RepositoryTask::spec), local.engine(), allParameters));
    if (truncate) {
      allParameters.put(Truncation.PERMISSION, "true");
    }
    LocalModel model = task.map(found -> local.with(found.files())).orElse(local);
    return new Draft(
        new Manifest(
            name,
            1,
            model.engine(),
            ModelUpload.describe(model.files()),
            in,
            out,
            allParameters,
            before,
            after,
            task.map(RepositoryTask::spec).orElse(null)),
        model.files());
  }

  /** Signs and uploads a model as that version, or as the next one if the number is 0. */
  private int send(Draft draft, long number, WorkFolder work, CommandSpec spec) throws Exception {
    PrintWriter err = spec.commandLine().getErr();
    if (example != null) {
      LinkedFiles.requireInOwnFolder(example);
    }
    Draft full =
        example == null ? draft : draft.withExample(ExampleFile.convert(example, work.newFolder()));
    Draft model = conversion.applyPrecision(full, work, err);
    Manifest first = model.manifest();
    if (dryRun) {
      spec.commandLine()
          .getOut()
          .println(
              "would push %s%s, which takes %s and gives %s"
                  .formatted(
                      first.name(),
                      number > 0 ? " version " + number : "",
                      first.clientInputs(),
                      first.clientOutputs()));
      return 0;
    }
    Identity key = target.node.operator.load();
    AtomicLong newest = new AtomicLong(number - 1);
    int status = number > 0 ? 0 : findNewest(first.name(), newest, err);
    if (status != 0) {
      return status;
    }
    Manifest manifest =
        new Manifest(
            first.name(),
            newest.get() + 1,
            first.engine(),
            first.files(),
            first.inputs(),
            first.outputs(),
            first.parameters(),
            first.preprocess(),
            first.postprocess(),
            first.task());
    List<Path> files = List.copyOf(model.files().values());
    return target.onEach(
        err,
        (client, prefix) -> {
          client
              .newestManifest(manifest.name())
              .filter(earlier -> earlier.version() < manifest.version())
              .ifPresent(earlier -> steps.requireKept(earlier, manifest));
          PushModelResponse pushed =
              new ModelUpload(client, key, TransferDisplay.on(err, prefix))
                  .send(manifest, files, vectors.replace);
          spec.commandLine()
              .getOut()
              .println(
                  prefix
                      + "pushed %s version %d (%s) to %s"
                          .formatted(
                              pushed.getName(),
                              pushed.getVersion(),
                              Digest.parse(pushed.getManifestId()).shortName(),
                              client.name()));
          pushed.getWarningsList().forEach(text -> err.println(prefix + "warning: " + text));
          // Only a push to several nodes has a prefix.
          if (prefix.isEmpty()) {
            pushed.getSingleCopyWarningsList().forEach(text -> err.println("warning: " + text));
          }
          CurrentVersions.ask(client, manifest.name())
              .forEach(line -> spec.commandLine().getOut().println(prefix + line));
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
