// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.names;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.protobuf.CodedOutputStream;
import io.rhizome.node.models.decisions.NameVersions;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.resources.FallbackSpec;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Request;
import io.rhizome.scheduler.rollout.VersionSplit;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Resolves the name of a request to one version of a model, which alone may answer it. Only the
 * entry node resolves names. A forwarded request carries the model's own name and that version, and
 * also the requested name, because other policy rules may refer to either.
 *
 * <p>A rollout picks the version for all names that follow it. A {@code Model} resource maps a name
 * to some versions, and may split the traffic. Otherwise {@link NameVersions} decides.
 *
 * <p>Thread-safe; does not block.
 */
public final class ModelNames {
  private static final Logger log = LoggerFactory.getLogger(ModelNames.class);
  private static final CompletableFuture<Void> KNOWN = CompletableFuture.completedFuture(null);
  private static final String KIND = "Model";
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final Function<String, Holders> holders;
  private volatile NameVersions decisions = NameVersions.none();
  private volatile Supplier<CompletableFuture<Void>> heard = () -> KNOWN;
  private volatile SortedMap<String, Name> names = Collections.emptySortedMap();
  private volatile Map<String, ? extends VersionSteering> rollouts = Map.of();

  private volatile VectorCheck vectors =
      (first, second, embeds) -> Optional.of("this node is starting");

  private ModelNames(Function<String, Holders> holders) {
    this.holders = holders;
  }

  /**
   * A resolved model and version.
   *
   * @param model the model's own name
   * @param version 0 if the name has no versions, or no node is known to have another, and none is
   *     in reach
   * @param alias the requested name if it differs from {@code model}, else empty
   */
  public record Target(String model, long version, String alias) {
    /** A target that was requested by the model's own name. */
    public Target(String model, long version) {
      this(model, version, "");
    }

    /** Returns this target under another name, unless it has an alias or the name is empty. */
    public Target orAlias(String name) {
      return alias.isEmpty() && !name.isEmpty() ? new Target(model, version, name) : this;
    }

    /** See {@link Request#names}. */
    public List<String> names() {
      return entering(0).names();
    }

    /** Creates the request for this target at its entry node. */
    public Request entering(long bytes) {
      return Request.entering(model, version, bytes).withAlias(alias);
    }
  }

  /** A name defined by policy. Without {@code percents}, the current version gets all traffic. */
  private record Name(
      String model,
      SortedSet<Long> versions,
      SortedMap<Long, Integer> percents,
      FallbackSpec fallback) {
    boolean follows(VersionSplit split) {
      return percents.isEmpty() && mayAnswer(split.from()) && mayAnswer(split.to());
    }

    boolean mayAnswer(long version) {
      return percents.isEmpty()
          ? versions.isEmpty() || versions.contains(version)
          : percents.containsKey(version);
    }
  }

  /**
   * Creates a resolver that watches the policy store.
   *
   * @param holders returns the usable holders of a model
   */
  public static ModelNames watching(PolicyStore store, Function<String, Holders> holders) {
    ModelNames names = new ModelNames(holders);
    var _ = PolicyWatcher.ofKinds(store, KIND::equals, names::applyPolicy);
    return names;
  }

  /**
   * Sets the source of the versions that names stand for.
   *
   * @param peersHeard completes once the peers that this node has just met have told it of theirs
   */
  public void decideBy(NameVersions versions, Supplier<CompletableFuture<Void>> peersHeard) {
    decisions = versions;
    heard = peersHeard;
  }

  /** The versions that models' own names stand for, where policy does not say otherwise. */
  public NameVersions versions() {
    return decisions;
  }

  /** True if a rollout or a {@code Model} resource chooses the version for a model's own name. */
  public boolean isSetByPolicy(String model) {
    Name name = names.get(model);
    return rolloutOf(model) != null || (name != null && !name.versions().isEmpty());
  }

  /** Completes once this node knows a model's version, if a peer can tell it. Never fails. */
  public CompletableFuture<Void> whenKnown(String model) {
    return decisions.used(model) != 0 ? KNOWN : heard.get();
  }

  private void applyPolicy(PolicySnapshot policy) {
    SortedMap<String, Name> next = new TreeMap<>();
    for (Resource resource : policy.list(KIND).values()) {
      try {
        next.put(resource.key().name(), name(resource));
      } catch (JsonProcessingException e) {
        log.warn("{} is not understood: {}", resource.key(), e.getOriginalMessage());
      }
    }
    next.replaceAll((asked, name) -> followingOwnName(name, next.get(name.model())));
    names = next;
  }

  /** An alias without versions stands for those of the model's own name. */
  private static Name followingOwnName(Name alias, @Nullable Name own) {
    return alias.versions().isEmpty() && own != null && own.model().equals(alias.model())
        ? new Name(alias.model(), own.versions(), own.percents(), alias.fallback())
        : alias;
  }

  private static Name name(Resource resource) throws JsonProcessingException {
    JsonNode spec = JSON.readTree(resource.body());
    SortedSet<Long> versions = new TreeSet<>();
    spec.path("versions").forEach(version -> versions.add(version.asLong()));
    SortedMap<Long, Integer> percents = new TreeMap<>();
    spec.path("traffic")
        .forEach(
            share -> percents.put(share.path("version").asLong(), share.path("percent").asInt()));
    percents.values().removeIf(percent -> percent <= 0);
    return new Name(
        spec.path("model").asText(resource.key().name()),
        versions,
        percents,
        FallbackSpec.of(spec));
  }

  /**
   * Resolves the name and version of one request. A name that policy does not define resolves to
   * itself. Returns empty if the name does not include the version.
   *
   * @param version 0 if the client specified none
   * @param random picks a version in a traffic split
   */
  public Optional<Target> resolve(String model, long version, RandomGenerator random) {
    Name name = names.get(model);
    VersionSteering rollout = version == 0 ? rolloutOf(model) : null;
    if (rollout != null) {
      return Optional.of(steered(model, served -> rollout.split().pick(served, random)));
    }
    if (name == null || name.versions().isEmpty()) {
      return Optional.of(unlisted(model, name, version));
    }
    if (version != 0) {
      return name.versions().contains(version)
          ? Optional.of(target(model, name, version))
          : Optional.empty();
    }
    return Optional.of(target(model, name, pickVersion(name, random)));
  }

  /** Resolves a name for which policy lists no versions. */
  private Target unlisted(String asked, @Nullable Name name, long version) {
    String model = name == null ? asked : name.model();
    return new Target(
        model, version == 0 ? defaultVersion(model) : version, asked.equals(model) ? "" : asked);
  }

  /**
   * Returns the models that may answer for a name. An alias among them is left out, because a
   * request carries only two names, and the rules for a third would be lost.
   */
  public FallbackSpec fallback(String asked) {
    SortedMap<String, Name> all = names;
    Name name = all.get(asked);
    if (name == null || name.fallback().models().isEmpty()) {
      return FallbackSpec.NONE;
    }
    return new FallbackSpec(
        name.fallback().models().stream()
            .filter(other -> !all.containsKey(other) || all.get(other).model().equals(other))
            .toList(),
        name.fallback().after());
  }

  /** Compares the vectors of two embedders. Does not block. */
  public interface VectorCheck {
    /** Says why the vectors of the second may not share an index with those of the first. */
    Optional<String> difference(Target first, Target second, boolean embeds);
  }

  /** Sets the comparison that {@link #checkVectors} uses. */
  public void compareVectorsBy(VectorCheck check) {
    vectors = check;
  }

  /**
   * Says why a model may not answer for another; empty if nothing speaks against it.
   *
   * @param embeds true if the answer has vectors, which must then be known to match
   */
  public Optional<String> checkVectors(Target first, Target fallback, boolean embeds) {
    return vectors.difference(first, fallback, embeds);
  }

  /** Sets the rollouts, by the names of their models. The map must not change afterwards. */
  public void steerBy(Map<String, ? extends VersionSteering> byModel) {
    rollouts = byModel;
  }

  /** The names of a model that do not follow its rollout, each with its versions. */
  public SortedMap<String, Set<Long>> namesOutside(String model, VersionSplit split) {
    SortedMap<String, Set<Long>> outside = new TreeMap<>();
    names.forEach((asked, name) -> {
      if (name.model().equals(model) && !name.follows(split)) {
        outside.put(asked, name.versions());
      }
    });
    return outside;
  }

  /** Begins to measure an unversioned request, if a rollout has this node's site on trial. */
  public TrialRequest beginTrial(Target target) {
    VersionSteering rollout = rolloutOf(target.alias().isEmpty() ? target.model() : target.alias());
    return rollout != null && rollout.split().isTrial()
        ? new TrialRequest(rollout, target.version())
        : TrialRequest.NONE;
  }

  private @Nullable VersionSteering rolloutOf(String asked) {
    if (rollouts.isEmpty()) {
      return null;
    }
    Name name = names.get(asked);
    if (name == null) {
      return rollouts.get(asked);
    }
    VersionSteering rollout = rollouts.get(name.model());
    return rollout != null && name.follows(rollout.split()) ? rollout : null;
  }

  /** Resolves a name that follows a rollout, by a choice among its served versions. */
  private Target steered(String asked, ToLongFunction<Set<Long>> choice) {
    Name name = names.get(asked);
    if (name == null) {
      return new Target(asked, choice.applyAsLong(holders.apply(asked).serving().keySet()));
    }
    long version = choice.applyAsLong(holders.apply(name.model()).serving().keySet());
    return target(asked, name, name.mayAnswer(version) ? version : current(name));
  }

  /** All names that policy gives to models. */
  public SortedSet<String> aliases() {
    return new TreeSet<>(names.keySet());
  }

  /** Copies choose only for a model that no node of this release serves yet. */
  private long defaultVersion(String model) {
    Holders held = holders.apply(model);
    // Without a holder, the version still keeps out an old one that returns before the dispatch.
    if (held.isEmpty() && !decisions.hasRivals(model)) {
      return 0;
    }
    long decided = decisions.used(model);
    return decided != 0 || held.serving().size() < 2 ? decided : held.serving().firstKey();
  }

  /**
   * Resolves a name for a model operation, such as a load. An alias resolves to its versions, any
   * other name to itself. Never empty.
   *
   * @param version 0 for all versions of the name
   */
  public List<Target> operands(String model, long version) {
    Name name = names.get(model);
    if (name != null && name.versions().isEmpty()) {
      return List.of(target(model, name, version));
    }
    if (name == null
        || name.model().equals(model)
        || (version != 0 && !name.versions().contains(version))) {
      return List.of(new Target(model, version));
    }
    List<Long> versions =
        version == 0 ? holders.apply(name.model()).available(name.versions()) : List.of(version);
    return versions.stream().map(one -> target(model, name, one)).toList();
  }

  /**
   * Resolves an alias for an operation on stored files. Returns an empty list if any node holds a
   * model of that name, so that the operation cannot affect the wrong model's files.
   *
   * @param version 0 for all versions of the name
   */
  public List<Target> aliased(String model, long version) {
    Name name = names.get(model);
    return name == null || !holders.apply(model).all(0).isEmpty()
        ? List.of()
        : name.versions().stream()
            .filter(one -> version == 0 || one == version)
            .map(one -> target(model, name, one))
            .toList();
  }

  private static Target target(String asked, Name name, long version) {
    return new Target(name.model(), version, asked.equals(name.model()) ? "" : asked);
  }

  /**
   * Returns the version whose metadata clients see, even if traffic is split among several. The
   * version is 0 only if none is served.
   */
  public Target described(String model, long version) {
    Target target = current(model, version);
    return target.version() != 0
        ? target
        : holders.apply(target.model()).serving().keySet().stream()
            .findFirst()
            .map(served -> new Target(target.model(), served, target.alias()))
            .orElse(target);
  }

  /** Resolves a name to its current version, unless a version is given. */
  public Target current(String model, long version) {
    VersionSteering rollout = version == 0 ? rolloutOf(model) : null;
    if (rollout != null) {
      return steered(model, rollout.split()::current);
    }
    Name name = names.get(model);
    return name == null || name.versions().isEmpty()
        ? unlisted(model, name, version)
        : target(model, name, version == 0 ? current(name) : version);
  }

  private long current(Name name) {
    long own = decisions.used(name.model());
    return own == 0
        ? holders.apply(name.model()).available(name.versions()).get(0)
        : decisions.among(name.model(), own, name.versions());
  }

  /**
   * Picks one of the versions that traffic is split among, else the current one. The share of a
   * version that is not available goes to the others, in proportion.
   */
  private long pickVersion(Name name, RandomGenerator random) {
    if (name.percents().isEmpty()) {
      return current(name);
    }
    List<Long> versions = holders.apply(name.model()).available(name.percents().keySet());
    int whole = versions.stream().mapToInt(version -> percent(name, version)).sum();
    int left = random.nextInt(whole);
    for (long version : versions) {
      left -= percent(name, version);
      if (left < 0) {
        return version;
      }
    }
    return versions.get(0);
  }

  private static int percent(Name name, long version) {
    return name.percents().getOrDefault(version, 0);
  }

  /**
   * Returns a copy of the request with another model and version. Appends the two fields without
   * parsing the tensors: in protobuf, the last occurrence of a field wins.
   */
  public static byte[] renamed(byte[] message, Target target) {
    String version = target.version() == 0 ? "" : Long.toString(target.version());
    int size =
        CodedOutputStream.computeStringSize(
                ModelInferRequest.MODEL_NAME_FIELD_NUMBER, target.model())
            + CodedOutputStream.computeStringSize(
                ModelInferRequest.MODEL_VERSION_FIELD_NUMBER, version);
    byte[] renamed = Arrays.copyOf(message, message.length + size);
    CodedOutputStream out = CodedOutputStream.newInstance(renamed, message.length, size);
    try {
      out.writeString(ModelInferRequest.MODEL_NAME_FIELD_NUMBER, target.model());
      out.writeString(ModelInferRequest.MODEL_VERSION_FIELD_NUMBER, version);
      out.checkNoSpaceLeft();
    } catch (IOException e) {
      throw new UncheckedIOException("the computed message size is too small", e);
    }
    return renamed;
  }
}
