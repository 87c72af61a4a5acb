// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.gossip.Residency;
import io.rhizome.mesh.v1.EngineModelInfo;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.base.text.ModelNaming;
import io.rhizome.node.executor.GgufOptions;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.policy.access.Access;
import io.rhizome.node.policy.access.AccessException;
import io.rhizome.node.policy.access.Caller;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.serving.api.ServedModels;
import io.rhizome.node.serving.api.VersionSuffix;
import io.rhizome.node.serving.dispatch.EngineDetails;
import io.rhizome.node.serving.dispatch.EngineNames;
import io.rhizome.node.serving.dispatch.stats.RequestCounters.ModelKey;
import io.rhizome.text.Suggestions;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists the mesh's models for clients of the OpenAI and Ollama APIs: engine models and the models
 * of nodes that are GGUF files or have a {@link TaskRoute}. Thread-safe and non-blocking.
 */
public final class LanguageModels {
  /** The release of Ollama whose API nodes offer for other engines. */
  private static final String OLLAMA_VERSION = "0.13.0";

  /** Anyone may ask for the version, so that must cause little traffic between nodes. */
  private static final long VERSION_AGE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");

  /** The end of names such as {@code minilm@2} and {@code minilm:v2}, in the mesh's spelling. */
  private static final Pattern ATTEMPTED_VERSION =
      Pattern.compile("[-:](v|versions?-)?[0-9]{1,18}$");

  private static final int MAX_OFFERED_VERSIONS = 4;

  private final ServedModels served;
  private final Access access;
  private final EngineNames engineNames;
  private final EngineDetails engineDetails;

  /** Lists the served models; {@code access} says which of them a tenant may use. */
  public LanguageModels(
      ServedModels served, Access access, EngineNames engineNames, EngineDetails engineDetails) {
    this.served = served;
    this.access = access;
    this.engineNames = engineNames;
    this.engineDetails = engineDetails;
  }

  /**
   * Returns the mesh's spelling of the name that a client sent. It keeps a {@link VersionSuffix}.
   */
  public String spelling(String asked) {
    String name = VersionSuffix.strip(asked);
    return name.equals(asked)
            || asked.endsWith(":latest")
            || engineNames.meshName(asked).isPresent()
        ? plainName(asked)
        : plainName(name) + asked.substring(name.length());
  }

  /** Returns the name and version that a client means. */
  public ModelKey read(String asked) throws MalformedException {
    return VersionSuffix.split(meshName(asked), 0);
  }

  /** Like {@link #spelling}, but a suffix stays only if it is a version and not a tag. */
  public String meshName(String asked) {
    return VersionSuffix.withoutTag(served, spelling(asked));
  }

  /** Mesh names win over engines' own. */
  private String plainName(String asked) {
    String name = ModelNaming.meshName(asked);
    boolean taken =
        served.isOfEngine(name) || served.isStored(name) || served.names().aliases().contains(name);
    return taken ? name : engineNames.meshName(asked).or(() -> withoutOwner(asked)).orElse(name);
  }

  /** A pull names a model after its repository on the hub, without the owner. */
  private Optional<String> withoutOwner(String asked) {
    String[] parts = asked.split("/", 3);
    return parts.length == 2
        ? Optional.of(ModelNaming.meshName(parts[1])).filter(served::isStored)
        : Optional.empty();
  }

  /** Returns the engines' own names for a model, as far as they differ from its mesh name. */
  private List<String> aliases(String model) {
    return engineNames.ownNames(model).stream().filter(name -> !name.equals(model)).toList();
  }

  /** Returns whether some node has an engine with a model. */
  public boolean hasEngines() {
    return served.held().anyMatch(EngineResidency::isEngineModel);
  }

  /** Lists the models that a caller may use, under their names and aliases. */
  public CompletableFuture<List<ModelEntry>> list(Caller caller) {
    return served.far().findModels().thenCompose(found -> listKnown(caller));
  }

  private CompletableFuture<List<ModelEntry>> listKnown(Caller caller) {
    CompletableFuture<Map<String, EngineModelInfo>> details = engineDetails.fetch();
    return usable(caller, this::isUsable)
        .thenCompose(usable -> {
          List<CompletableFuture<ModelEntry>> entries =
              usable.entrySet().stream()
                  .map(each -> entry(caller, each.getKey(), each.getValue(), details))
                  .toList();
          return CompletableFuture.allOf(entries.toArray(CompletableFuture<?>[]::new))
              .thenApply(done -> entries.stream().map(CompletableFuture::join).toList());
        });
  }

  private CompletableFuture<ModelEntry> entry(
      Caller caller,
      String name,
      Residency held,
      CompletableFuture<Map<String, EngineModelInfo>> details) {
    Target current = served.names().current(name, 0);
    CompletableFuture<Optional<ModelTraits>> stored =
        EngineResidency.isEngineModel(held)
            ? CompletableFuture.completedFuture(Optional.empty())
            : served
                .manifestOf(
                    current.model().equals(held.model()) ? current : new Target(held.model(), 0))
                .handle((manifest, unknown) -> Optional.ofNullable(manifest).map(ModelTraits::of));
    return details.thenCombine(
        stored,
        (all, traits) -> {
          EngineModelInfo info =
              all.getOrDefault(held.model(), EngineModelInfo.getDefaultInstance());
          return new ModelEntry(
              name,
              aliases(name),
              held,
              info,
              traits.orElse(ModelTraits.of(info)),
              fallbacksOf(caller, name));
        });
  }

  private List<String> fallbacksOf(Caller caller, String name) {
    return served.names().fallback(name).models().stream()
        .filter(model -> mayUse(caller, model))
        .toList();
  }

  /**
   * Returns the answer of {@code /api/show} for a stored model that generates no text. It is empty
   * for any other name, for which an engine answers or the ingress refuses. Never fails.
   */
  public CompletableFuture<Optional<ObjectNode>> show(Caller caller, String asked) {
    ModelKey wanted;
    try {
      wanted = read(asked);
    } catch (MalformedException refusedByTheIngress) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Target target = served.names().described(wanted.model(), wanted.version());
    if (asked.isBlank()
        || !mayUse(caller, wanted.model())
        || served.isOfEngine(target.model())
        || !hasVersion(wanted)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return served
        .manifestOf(target)
        .handle((manifest, unknown) ->
            Optional.ofNullable(manifest)
                .filter(model -> !ModelTraits.of(model).generates())
                .map(ModelEntry::shown));
  }

  /** Returns the oldest version of the mesh's Ollamas, because clients choose features by it. */
  public CompletableFuture<String> ollamaVersion() {
    return engineDetails
        .fetch(VERSION_AGE_NANOS)
        .thenApply(details ->
            details.values().stream()
                .map(info -> VERSION.matcher(info.getOllamaVersion()))
                .filter(Matcher::matches)
                .min(
                    Comparator.<Matcher>comparingInt(version -> Integer.parseInt(version.group(1)))
                        .thenComparingInt(version -> Integer.parseInt(version.group(2)))
                        .thenComparingInt(version -> Integer.parseInt(version.group(3))))
                .map(Matcher::group)
                .orElse(OLLAMA_VERSION));
  }

  private CompletableFuture<SortedMap<String, Residency>> usable(
      Caller caller, Function<Residency, CompletableFuture<Boolean>> fits) {
    SortedMap<String, Residency> models = new TreeMap<>();
    served
        .held()
        .filter(held -> held.state().isServed())
        .forEach(held -> models.merge(held.model(), held, LanguageModels::better));
    for (String alias : served.names().aliases()) {
      Stream.concat(
              Stream.of(served.names().current(alias, 0).model()),
              fallbacksOf(caller, alias).stream())
          .map(model -> models.get(model))
          .filter(Objects::nonNull)
          .findFirst()
          .ifPresent(held -> models.putIfAbsent(alias, held));
    }
    models.keySet().removeIf(name -> !mayUse(caller, name));
    SortedMap<String, CompletableFuture<Boolean>> usable = new TreeMap<>();
    models.forEach((name, held) -> usable.put(name, fits.apply(held)));
    return CompletableFuture.allOf(usable.values().toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> {
          usable.forEach((name, known) -> {
            if (!known.join()) {
              models.remove(name);
            }
          });
          return models;
        });
  }

  /** Lists the models of nodes that have a route and that a caller may use. */
  public CompletableFuture<List<String>> withRoute(Caller caller, TaskRoute route) {
    return served
        .far()
        .findModels()
        .thenCompose(found ->
            usable(
                caller,
                held ->
                    served
                        .metadata(new Target(held.model(), held.version()))
                        .thenApply(model -> TaskRoute.of(model).equals(Optional.of(route)))
                        .exceptionally(unknown -> false)))
        .thenApply(models ->
            models.entrySet().stream()
                .filter(each ->
                    each.getKey().equals(each.getValue().model())
                        || !models.containsKey(each.getValue().model()))
                .map(Map.Entry::getKey)
                .toList());
  }

  /** Returns whether a request may ask for that version of a name in {@link #list}. */
  public boolean hasVersion(ModelKey wanted) {
    return wanted.version() == 0 || versionsOf(wanted.model()).contains(wanted.version());
  }

  private List<Long> versionsOf(String name) {
    String model = served.names().current(name, 0).model();
    return served
        .held()
        .filter(held -> held.model().equals(model) && !EngineResidency.isEngineModel(held))
        .map(Residency::version)
        .distinct()
        .filter(version -> served.names().operands(name, version).get(0).model().equals(model))
        .sorted()
        .toList();
  }

  /** Returns the error for a name that {@link #list} lacks. */
  public ServingError notListed(Caller caller, String asked, ModelKey wanted) {
    String unknown = "no model '" + asked + "'" + advice(caller, spelling(asked));
    return mayUse(caller, wanted.model())
        ? served.notServed(wanted.model(), wanted.version(), unknown)
        : new ServingError(ErrorCode.UNKNOWN_MODEL, unknown);
  }

  /**
   * Returns the end of the error for an unknown {@link #spelling}. It says how to ask for a version
   * if the client seems to have tried that. Otherwise it offers a model that the caller may use,
   * under its engine's name: one whose tag was left out, or else one that is spelled nearly so.
   */
  public String advice(Caller caller, String unknown) {
    String base = ATTEMPTED_VERSION.matcher(unknown).replaceFirst("");
    List<Long> versions =
        base.equals(unknown) || !mayUse(caller, base) ? List.of() : versionsOf(base);
    if (!versions.isEmpty()) {
      return "; to ask for a version, write NAME:VERSION: "
          + versions.stream()
              .skip(Math.max(0, versions.size() - MAX_OFFERED_VERSIONS))
              .map(version -> "'" + base + ":" + version + "'")
              .collect(Collectors.joining(" or "));
    }
    List<String> known =
        served
            .held()
            .filter(held -> held.state().isServed())
            .map(Residency::model)
            .distinct()
            .filter(name -> !name.equals(unknown) && mayUse(caller, name))
            .sorted()
            .toList();
    return known.stream()
        .filter(name -> name.startsWith(unknown + "-"))
        .findFirst()
        .or(() -> Suggestions.of(ModelNaming.meshName(unknown), known))
        .map(near -> "; did you mean '" + aliases(near).stream().findFirst().orElse(near) + "'?")
        .orElse("; GET /v1/models lists the models");
  }

  private static Residency better(Residency one, Residency other) {
    boolean ready = one.state() == Residency.State.READY;
    return ready || other.state() != Residency.State.READY ? one : other;
  }

  private boolean mayUse(Caller caller, String name) {
    try {
      access.requireModel(caller.tenant(), served.names().current(name, 0).names());
      return true;
    } catch (AccessException e) {
      return false;
    }
  }

  private CompletableFuture<Boolean> isUsable(Residency held) {
    if (EngineResidency.isEngineModel(held)) {
      return CompletableFuture.completedFuture(true);
    }
    return served
        .metadata(new Target(held.model(), held.version()))
        .thenApply(model ->
            model.getPlatform().equals(GgufOptions.ENGINE) || TaskRoute.of(model).isPresent())
        .exceptionally(unknown -> false);
  }
}
