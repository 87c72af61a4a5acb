// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.drift;

import io.rhizome.client.calls.JobInput;
import io.rhizome.client.calls.MediaRequest;
import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.cli.drift.DriftOptions;
import io.rhizome.node.cli.job.JobInputs;
import io.rhizome.node.observability.drift.features.TensorFeatures;
import io.rhizome.node.observability.reports.drift.DriftDetector;
import io.rhizome.node.observability.reports.drift.FeatureSums;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.GRPCInferenceServiceGrpc;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.text.ConfigException;
import io.rhizome.v1.ReferenceChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code rhizome drift set}: makes a model's references from a file. */
@Command(
    name = "set",
    description =
        "Take a model's reference from a file. Only its summary is sent, unless --outputs is given.")
public final class DriftSetCommand implements Callable<Integer> {
  private static final int MIN_ITEMS = 100;
  private static final int MAX_RUNS = 2_000;
  private static final long CALL_SECONDS = 300;

  @Spec CommandSpec spec = CommandSpec.create();
  @Mixin DriftOptions options = new DriftOptions();

  @Parameters(index = "0", paramLabel = "MODEL", description = "The model's name.")
  String model = "";

  @Parameters(
      index = "1",
      paramLabel = "INPUT",
      description = "At least 100 usual inputs, in any form that job submit reads.")
  String input = "";

  @Option(
      names = "--column",
      paramLabel = "NAME",
      description = "The column of a CSV or TSV file, or the JSON field, that holds the texts.")
  String column = "";

  @Option(
      names = "--model-version",
      paramLabel = "N",
      description = "The model version (default: the current one).")
  long version;

  @Option(
      names = "--outputs",
      description =
          "Also run the model on up to 2,000 of the inputs, for the reference of its outputs.")
  boolean withOutputs;

  private final Random random = new Random(0);

  @Override
  public Integer call() throws IOException {
    try (NodeClient client = options.node.connect()) {
      ModelMetadataResponse described =
          MediaRequest.model(inference(client), model, version == 0 ? "" : Long.toString(version));
      long chosen =
          version != 0
              ? version
              : described.getVersionsList().stream().mapToLong(Long::parseLong).max().orElse(1);
      ReferenceChange.Builder change =
          ReferenceChange.newBuilder().setModel(model).setVersion(chosen);
      try (JobInput file =
          JobInputs.open(
              input, column, System.in, () -> described, spec.commandLine().getErr()::println)) {
        int items = addInputs(file, described, change);
        if (withOutputs) {
          addOutputs(file, (items + MAX_RUNS - 1) / MAX_RUNS, client, change);
        }
      }
      return options.send(client, change, spec.commandLine().getOut());
    }
  }

  private static GRPCInferenceServiceGrpc.GRPCInferenceServiceBlockingStub inference(
      NodeClient client) {
    return client.inference().withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS);
  }

  /** Returns the number of items. */
  private int addInputs(
      JobInput file, ModelMetadataResponse described, ReferenceChange.Builder change)
      throws IOException {
    List<String> known =
        described.getInputsList().stream()
            .map(ModelMetadataResponse.TensorMetadata::getName)
            .toList();
    List<FeatureSums> blocks = new ArrayList<>();
    int count =
        forEach(
            file,
            1,
            blocks,
            (item, features) -> {
              for (ModelInferRequest.InferInputTensor tensor : item.getInputsList()) {
                if (!known.contains(tensor.getName())) {
                  throw new MalformedException(
                      "the model has no input '%s'; it has %s".formatted(tensor.getName(), known));
                }
              }
              features.addInputs(item.toByteArray());
            });
    if (count < MIN_ITEMS) {
      throw new ConfigException(
          "%s: has %d items, but a reference needs at least %d; 400 or more are best"
              .formatted(input, count, MIN_ITEMS));
    }
    blocks.forEach(block -> change.addInputs(block.toSummary()));
    return count;
  }

  private void addOutputs(
      JobInput file, int step, NodeClient client, ReferenceChange.Builder change)
      throws IOException {
    List<FeatureSums> blocks = new ArrayList<>();
    forEach(
        file,
        step,
        blocks,
        (item, features) ->
            features.addOutputs(
                inference(client)
                    .modelInfer(
                        item.toBuilder()
                            .setModelName(model)
                            .setModelVersion(Long.toString(change.getVersion()))
                            .build())));
    blocks.forEach(block -> change.addOutputs(block.toSummary()));
  }

  private interface ItemReader {
    void read(ModelInferRequest item, TensorFeatures features) throws MalformedException;
  }

  /**
   * Deals every {@code step}th item to a random block, because a file may be sorted. Returns the
   * items.
   */
  private int forEach(JobInput file, int step, List<FeatureSums> blocks, ItemReader reader)
      throws IOException {
    Stream.generate(FeatureSums::new).limit(DriftDetector.REFERENCE_BLOCKS).forEach(blocks::add);
    int count = 0;
    try (JobInput.Items items = file.from(0)) {
      for (ModelInferRequest item = items.next(); item != null; item = items.next()) {
        if (count++ % step == 0) {
          reader.read(
              item,
              new TensorFeatures(blocks.get(random.nextInt(blocks.size())).addRequest(0), random));
        }
      }
    } catch (MalformedException e) {
      throw new ConfigException("%s: item %d: %s".formatted(input, count, e.getMessage()), e);
    }
    return count;
  }
}
