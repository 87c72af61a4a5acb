// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api;

import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.executor.tables.TableSchema;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.ManifestResolver;
import io.rhizome.node.models.names.ModelNames;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.models.store.ReadyModels;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.DataType;
import io.rhizome.node.protocol.inference.InferParameter;
import io.rhizome.node.protocol.inference.InferStatistics;
import io.rhizome.node.protocol.inference.ModelConfig;
import io.rhizome.node.protocol.inference.ModelInput;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.protocol.inference.ModelOutput;
import io.rhizome.node.protocol.inference.ModelParameter;
import io.rhizome.node.protocol.inference.ModelStatistics;
import io.rhizome.node.protocol.inference.ModelStatisticsResponse;
import io.rhizome.node.protocol.inference.RepositoryIndexResponse;
import io.rhizome.node.protocol.inference.RepositoryIndexResponse.ModelIndex;
import io.rhizome.node.protocol.inference.ServerMetadataResponse;
import io.rhizome.node.protocol.inference.StatisticDuration;
import io.rhizome.node.serving.dispatch.stats.ModelCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.store.Datatype;
import io.rhizome.store.Manifest;
import io.rhizome.store.TensorSpec;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Server and model metadata for both gRPC and REST. Every node describes the models of all usable
 * nodes. Statistics cover only local executions.
 *
 * <p>Versions are strings as in the protocol; empty means the current version. Thread-safe and
 * non-blocking.
 */
public final class ServedModels {
  /** The output that a pipeline adds to those of its first step. */
  public static final String PIPELINE_RESULT = "pipeline_result";

  private static final List<String> EXTENSIONS =
      List.of(
          "binary_tensor_data",
          "classification",
          "model_configuration",
          "model_repository",
          "statistics");

  private final ReadyModels models;
  private final ManifestResolver manifests;
  private final ModelNames names;
  private final Supplier<MembershipView> membership;
  private final RequestCounters counters;
  private final String serverVersion;
  private volatile EngineIndex engineIndex = new EngineIndex(-1, Map.of());
  private volatile Map<String, String> firstSteps = Map.of();

  /** The models of engines by name, at one version of the membership. */
  private record EngineIndex(long version, Map<String, Residency> models) {}

  public ServedModels(
      ReadyModels models,
      ManifestResolver manifests,
      ModelNames names,
      Supplier<MembershipView> membership,
      RequestCounters counters,
      String serverVersion) {
    this.models = models;
    this.manifests = manifests;
    this.names = names;
    this.membership = membership;
    this.counters = counters;
    this.serverVersion = serverVersion;
  }

  /** The holders at other leaves, which the other methods know only after they were found. */
  public FarMembers far() {
    return manifests.missing().far();
  }

  /** Finds the far holders of the model that a name stands for, if it needs any. Never fails. */
  public CompletableFuture<Void> findFarHolders(String name, String version)
      throws MalformedException {
    Target wanted = described(name, version);
    return far().findModel(wanted.model(), wanted.version());
  }

  public ManifestResolver manifests() {
    return manifests;
  }

  /** Returns the resolver of model names and aliases. */
  public ModelNames names() {
    return names;
  }

  /** Returns the server's name, version and supported Triton extensions. */
  public ServerMetadataResponse server() {
    return ServerMetadataResponse.newBuilder()
        .setName("rhizome")
        .setVersion(serverVersion)
        .addAllExtensions(EXTENSIONS)
        .build();
  }

  /** Sets the first model of each pipeline that is called like a model, which describes it. */
  public void setFirstSteps(Map<String, String> byPipeline) {
    firstSteps = byPipeline;
  }

  /** Returns the model that describes a name: its own, or the first step of its pipeline. */
  private Target described(String name, String version) throws MalformedException {
    Target wanted = names.described(name, RequestHead.parseVersion(version));
    String first = firstSteps.get(wanted.model());
    return first == null ? wanted : names.described(first, 0);
  }

  private boolean isPipeline(String name) {
    return firstSteps.containsKey(names.current(name, 0).model());
  }

  /** Returns whether a usable node serves the model, or a fallback of its name. */
  public boolean isReady(String name, String version) throws MalformedException {
    return isServed(described(name, version))
        || (version.isEmpty() && names.fallback(name).models().stream().anyMatch(this::isServed));
  }

  /** Returns whether a usable node serves the version that a name stands for. */
  public boolean isServed(String name) {
    return isServed(names.current(name, 0));
  }

  private boolean isServed(Target wanted) {
    return readyVersions(wanted.model()).stream()
        .anyMatch(v -> wanted.version() == 0 || v == wanted.version());
  }

  /** Returns a message if the name stands for a known model that no usable node serves. */
  public Optional<String> whyAway(String name, long version) {
    Target wanted = names.current(name, version);
    return isServed(wanted)
        ? Optional.empty()
        : manifests.missing().whyAway(wanted.model(), wanted.version());
  }

  /**
   * Returns the error for a name that no usable node serves: unavailable if known, else unknown.
   */
  public ServingError notServed(String name, long version, String ifUnknown) {
    return whyAway(name, version)
        .map(why -> new ServingError(ErrorCode.UNAVAILABLE, why))
        .orElse(new ServingError(ErrorCode.UNKNOWN_MODEL, ifUnknown));
  }

  /** Returns a model's metadata; fails with a {@link ModelException}. */
  public CompletableFuture<ModelMetadataResponse> metadata(String name, String version)
      throws MalformedException {
    CompletableFuture<ModelMetadataResponse> model = metadata(described(name, version));
    return isPipeline(name) ? model.thenApply(first -> asPipeline(name, first)) : model;
  }

  private static ModelMetadataResponse asPipeline(String name, ModelMetadataResponse first) {
    return first.toBuilder()
        .setName(name)
        .setPlatform("pipeline")
        .clearVersions()
        .addVersions("1")
        .addOutputs(
            ModelMetadataResponse.TensorMetadata.newBuilder()
                .setName(PIPELINE_RESULT)
                .setDatatype(Datatype.BYTES.name())
                .addShape(1))
        .build();
  }

  /** Returns a resolved target's metadata; fails with a {@link ModelException}. */
  public CompletableFuture<ModelMetadataResponse> metadata(Target wanted) {
    if (isOfEngine(wanted.model())) {
      return CompletableFuture.completedFuture(
          ModelMetadataResponse.newBuilder()
              .setName(wanted.model())
              .setPlatform(FileInputs.ENGINE_PLATFORM)
              .addVersions(Long.toString(EngineResidency.VERSION))
              .build());
    }
    return manifestOf(wanted).thenApply(this::metadata);
  }

  /**
   * Returns the parameters of the model that a name stands for; fails with a {@link
   * ModelException}.
   */
  public CompletableFuture<Map<String, String>> parameters(String name, String version)
      throws MalformedException {
    return parameters(described(name, version));
  }

  /** Returns a resolved target's parameters. The model of an attached engine has none. */
  public CompletableFuture<Map<String, String>> parameters(Target wanted) {
    return isOfEngine(wanted.model())
        ? CompletableFuture.completedFuture(Map.of())
        : manifestOf(wanted).thenApply(Manifest::parameters);
  }

  /** Returns a resolved target's manifest; fails with a {@link ModelException}. */
  public CompletableFuture<Manifest> manifestOf(Target wanted) {
    long version =
        wanted.version() == 0 ? names.described(wanted.model(), 0).version() : wanted.version();
    return manifests.find(wanted.model(), version);
  }

  /** Returns whether an attached engine serves the model. */
  public boolean isOfEngine(String model) {
    return engineModels().containsKey(model);
  }

  /** Returns whether an attached server of the Open Inference Protocol serves the model. */
  public boolean isOfOpenInferenceServer(String model) {
    Residency held = engineModels().get(model);
    return held != null && EngineResidency.isOpenInference(held);
  }

  private Map<String, Residency> engineModels() {
    MembershipView members = membership.get();
    EngineIndex index = engineIndex;
    if (index.version() != members.version()) {
      index =
          new EngineIndex(
              members.version(),
              members
                  .models()
                  .filter(EngineResidency::isEngineModel)
                  .collect(
                      Collectors.toMap(
                          Residency::model,
                          held -> held,
                          (one, other) -> EngineResidency.isOpenInference(one) ? one : other)));
      engineIndex = index;
    }
    return index.models();
  }

  /** Returns whether nodes run the model themselves. Does not resolve aliases. */
  public boolean isStored(String model) {
    return EngineResidency.isStored(model, membership.get());
  }

  /** See {@link ManifestResolver#takesTensors}. */
  public CompletableFuture<Boolean> takesTensors(String model, long version) {
    return manifests.takesTensors(model, version);
  }

  private ModelMetadataResponse metadata(Manifest manifest) {
    ModelMetadataResponse.Builder metadata =
        ModelMetadataResponse.newBuilder().setName(manifest.name()).setPlatform(platform(manifest));
    NavigableSet<Long> versions = readyVersions(manifest.name());
    versions.add(manifest.version());
    versions.forEach(v -> metadata.addVersions(Long.toString(v)));
    manifest.clientInputs().forEach(spec -> metadata.addInputs(describe(spec)));
    manifest.clientOutputs().forEach(spec -> metadata.addOutputs(describe(spec)));
    String activation = manifest.parameters().get(TaskOutputs.ACTIVATION);
    if (activation != null) {
      metadata
          .getOutputsBuilder(0)
          .putParameters(
              TaskOutputs.ACTIVATION,
              InferParameter.newBuilder().setStringParam(activation).build());
    }
    String classes = manifest.parameters().get(MetadataNames.CLASSES);
    if (classes != null && TableSchema.isIn(manifest)) {
      metadata
          .getOutputsBuilderList()
          .forEach(output ->
              output.putParameters(
                  MetadataNames.CLASSES,
                  InferParameter.newBuilder().setStringParam(classes).build()));
    }
    return metadata.build();
  }

  public static ModelMetadataResponse.TensorMetadata describe(TensorSpec spec) {
    return ModelMetadataResponse.TensorMetadata.newBuilder()
        .setName(spec.name())
        .setDatatype(spec.datatype().name())
        .addAllShape(spec.shape())
        .build();
  }

  private static String platform(Manifest manifest) {
    return manifest.engine().equals("pytorch") ? "pytorch_torchscript" : manifest.engine();
  }

  /** Returns a model's configuration in Triton's format; fails with a {@link ModelException}. */
  public CompletableFuture<ModelConfig> config(String name, String version)
      throws MalformedException {
    Target wanted = described(name, version);
    return manifests
        .find(wanted.model(), wanted.version())
        .thenApply(this::configOf)
        .thenApply(config -> isPipeline(name) ? config.toBuilder().setName(name).build() : config);
  }

  private ModelConfig configOf(Manifest manifest) {
    ModelConfig.Builder config =
        ModelConfig.newBuilder()
            .setName(manifest.name())
            .setPlatform(platform(manifest))
            .setBackend(manifest.engine())
            .putParameters(
                "batching",
                ModelParameter.newBuilder()
                    .setStringValue(models.describeBatching(manifest))
                    .build());
    for (String name :
        List.of(MetadataNames.COLUMNS, MetadataNames.CLASSES, MetadataNames.CATEGORIES)) {
      String list = manifest.parameters().get(name);
      if (list != null) {
        config.putParameters(name, ModelParameter.newBuilder().setStringValue(list).build());
      }
    }
    if (manifest.task() == null && !manifest.preprocess().isEmpty()) {
      String steps =
          manifest.preprocess().stream().map(Object::toString).collect(Collectors.joining(" "));
      config.putParameters(
          MetadataNames.PREPROCESS, ModelParameter.newBuilder().setStringValue(steps).build());
    }
    for (TensorSpec spec : manifest.clientInputs()) {
      config.addInput(
          ModelInput.newBuilder()
              .setName(spec.name())
              .setDataType(dataType(spec.datatype()))
              .addAllDims(spec.shape()));
    }
    for (TensorSpec spec : manifest.clientOutputs()) {
      config.addOutput(
          ModelOutput.newBuilder()
              .setName(spec.name())
              .setDataType(dataType(spec.datatype()))
              .addAllDims(spec.shape()));
    }
    return config.build();
  }

  private static DataType dataType(Datatype datatype) {
    return datatype == Datatype.BYTES
        ? DataType.TYPE_STRING
        : DataType.valueOf("TYPE_" + datatype.name());
  }

  /**
   * Returns this node's execution statistics.
   *
   * @param name empty for all models that ran here
   * @throws ModelException {@code NOT_FOUND} if no usable node serves the model and it never ran
   *     here
   */
  public ModelStatisticsResponse statistics(String name, String version)
      throws MalformedException, ModelException {
    long wanted = RequestHead.parseVersion(version);
    SortedMap<ModelKey, ModelStatistics> found = new TreeMap<>();
    counters.models().forEach((key, ran) -> found.put(key, statistics(key, ran)));
    if (!name.isEmpty()) {
      String model = names.described(name, wanted).model();
      found.keySet().removeIf(key -> !key.model().equals(model));
      for (long served : readyVersions(model)) {
        ModelKey key = new ModelKey(model, served);
        found.computeIfAbsent(key, never -> unused(key).build());
      }
      found.keySet().removeIf(key -> wanted != 0 && key.version() != wanted);
      if (found.isEmpty()) {
        throw whyAway(name, wanted)
            .map(why -> new ModelException(ModelException.Code.UNAVAILABLE, why))
            .orElse(
                new ModelException(
                    ModelException.Code.NOT_FOUND,
                    "no model '%s'%s is served"
                        .formatted(name, wanted == 0 ? "" : " version " + wanted)));
      }
    }
    return ModelStatisticsResponse.newBuilder().addAllModelStats(found.values()).build();
  }

  private static ModelStatistics.Builder unused(ModelKey key) {
    StatisticDuration none = StatisticDuration.getDefaultInstance();
    return ModelStatistics.newBuilder()
        .setName(key.model())
        .setVersion(Long.toString(key.version()))
        .setInferenceStats(
            InferStatistics.newBuilder()
                .setSuccess(none)
                .setFail(none)
                .setQueue(none)
                .setComputeInput(none)
                .setComputeInfer(none)
                .setComputeOutput(none));
  }

  private static ModelStatistics statistics(ModelKey key, ModelCounters ran) {
    long count = ran.succeeded();
    return unused(key)
        .setLastInference(ran.lastMillis())
        .setInferenceCount(count)
        .setExecutionCount(ran.executions())
        .setInferenceStats(
            InferStatistics.newBuilder()
                .setSuccess(duration(count, ran.requestNanos()))
                .setFail(duration(ran.failed(), ran.failedNanos()))
                .setQueue(duration(count, ran.queueNanos()))
                .setComputeInput(duration(count, ran.inputNanos()))
                .setComputeInfer(duration(count, ran.inferNanos()))
                .setComputeOutput(duration(count, ran.outputNanos())))
        .build();
  }

  private static StatisticDuration duration(long count, long nanos) {
    return StatisticDuration.newBuilder().setCount(count).setNs(nanos).build();
  }

  /** All models that usable nodes hold, those of engines included; once for each holder. */
  public Stream<Residency> held() {
    return membership.get().models();
  }

  /**
   * Lists the models of usable nodes, except engine models, which use another protocol. {@code
   * readyOnly} omits models that no node serves.
   */
  public RepositoryIndexResponse index(boolean readyOnly) {
    SortedMap<ModelKey, Boolean> served = new TreeMap<>();
    held()
        .filter(held -> !EngineResidency.isEngineModel(held))
        .forEach(held ->
            served.merge(
                new ModelKey(held.model(), held.version()),
                held.state().isServed(),
                Boolean::logicalOr));
    RepositoryIndexResponse.Builder index = RepositoryIndexResponse.newBuilder();
    served.forEach((key, ready) -> {
      if (ready || !readyOnly) {
        index.addModels(
            ModelIndex.newBuilder()
                .setName(key.model())
                .setVersion(Long.toString(key.version()))
                .setState(ready ? "READY" : "UNAVAILABLE")
                .setReason(ready ? "" : "stored, loaded by no node"));
      }
    });
    return index.build();
  }

  private NavigableSet<Long> readyVersions(String model) {
    NavigableSet<Long> versions = new TreeSet<>();
    Stream.concat(held(), models.resident().stream())
        .filter(held -> held.model().equals(model) && held.state().isServed())
        .forEach(held -> versions.add(held.version()));
    return versions;
  }
}
