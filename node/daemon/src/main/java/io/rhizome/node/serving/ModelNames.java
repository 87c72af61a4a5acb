// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.protobuf.CodedOutputStream;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.serving.RequestCounters.ModelKey;
import io.rhizome.scheduler.Holders;
import io.rhizome.scheduler.Request;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What clients call models, by policy's resources of kind {@code Model}: a name stands for some
 * versions of a model, and requests that name no version are split among those of them that are
 * loaded. The entry node decides; beyond it a request has the model's own name and one version. The
 * name that the client asked for goes with it, for other rules of policy may mean either.
 *
 * <p>A request that names no version may go to another one where the first does not answer it, see
 * {@link #others}. Any thread; does not block.
 */
public final class ModelNames {
  private static final Logger log = LoggerFactory.getLogger(ModelNames.class);
  private static final String KIND = "Model";
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final Function<String, Holders> holders;
  private final FailingVersions failing = new FailingVersions();
  private volatile SortedMap<String, Name> names = Collections.emptySortedMap();

  private ModelNames(Function<String, Holders> holders) {
    this.holders = holders;
  }

  /**
   * What to run.
   *
   * @param model the model's own name
   * @param version 0 for the current one, see {@link Holders}
   * @param alias the name that was asked for, where it is another; else empty
   */
  public record Target(String model, long version, String alias) {
    /** A target that was requested by the model's own name. */
    public Target(String model, long version) {
      this(model, version, "");
    }

    /** See {@link Request#names}. */
    public List<String> names() {
      return entering(0).names();
    }

    /** The request for it, of that many bytes, that enters the mesh here. */
    public Request entering(long bytes) {
      return Request.entering(model, version, bytes).withAlias(alias);
    }
  }

  /**
   * A name that policy gives: percents are by version, and empty where the current version gets
   * all.
   */
  private record Name(String model, SortedSet<Long> versions, SortedMap<Long, Integer> percents) {
    boolean mayAnswer(long version) {
      return percents.isEmpty()
          ? versions.isEmpty() || versions.contains(version)
          : percents.containsKey(version);
    }
  }

  /**
   * By that policy, from now on.
   *
   * @param holders knows which usable nodes hold a model
   */
  public static ModelNames over(PolicyStore store, Function<String, Holders> holders) {
    ModelNames names = new ModelNames(holders);
    var unused = PolicyWatcher.ofKinds(store, KIND::equals, names::take);
    return names;
  }

  private void take(PolicySnapshot policy) {
    SortedMap<String, Name> next = new TreeMap<>();
    for (Resource resource : policy.list(KIND).values()) {
      try {
        next.put(resource.key().name(), name(resource));
      } catch (JsonProcessingException e) {
        log.warn("{} is not understood: {}", resource.key(), e.getOriginalMessage());
      }
    }
    names = next;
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
    return new Name(spec.path("model").asText(resource.key().name()), versions, percents);
  }

  /**
   * What that name and version mean for one request; itself where policy does not say. Empty where
   * the name stands for other versions.
   *
   * @param version 0 where the client leaves it open
   * @param random picks one of the versions that traffic is split among
   */
  public Optional<Target> resolve(String model, long version, RandomGenerator random) {
    Name name = names.get(model);
    if (name == null || name.versions().isEmpty()) {
      return Optional.of(new Target(model, version == 0 ? open(model) : version));
    }
    if (version != 0) {
      return name.versions().contains(version)
          ? Optional.of(target(model, name, version))
          : Optional.empty();
    }
    return Optional.of(target(model, name, picked(name, random)));
  }

  /** All names that policy gives to models. */
  public SortedSet<String> aliases() {
    return new TreeSet<>(names.keySet());
  }

  /** Leaves the version to the router, unless the current one fails. */
  private long open(String model) {
    if (failing.isEmpty()) {
      return 0;
    }
    List<Long> loaded = List.copyOf(holders.apply(model).serving().keySet());
    List<Long> left = failing.without(model, loaded);
    return left.equals(loaded) ? 0 : left.get(0);
  }

  /**
   * Resolves the name in an operation on models, such as a load: to the versions of another model
   * that policy gives the name to, else to the model of that name. Never empty.
   *
   * @param version 0 for all that the name stands for
   */
  public List<Target> operands(String model, long version) {
    Name name = names.get(model);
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
   * The versions of another model that policy gives the name to, for an operation on stored files.
   * Empty if some node holds a model of that name: such files are never taken for others.
   *
   * @param version 0 for all that the name stands for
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
   * The versions that may answer a request instead of the one that it was {@link #resolve}d to:
   * those that are served and that policy lets the name stand for.
   *
   * @param version as the client asked; where it named one, no other will do
   */
  public OtherVersions others(String model, long version, Target first) {
    if (version != 0) {
      return OtherVersions.NONE;
    }
    return new OtherVersions() {
      @Override
      public List<Long> list() {
        Name name = names.get(model);
        return holders.apply(first.model()).serving().keySet().stream()
            .filter(other -> other != chosen() && (name == null || name.mayAnswer(other)))
            .toList();
      }

      @Override
      public void onAnswered(boolean firstFailed) {
        if (firstFailed) {
          failing.onFailed(new ModelKey(first.model(), chosen()));
        } else if (!failing.isEmpty()) {
          failing.onAnswered(new ModelKey(first.model(), chosen()));
        }
      }

      private long chosen() {
        return first.version() == 0 ? described(model, 0).version() : first.version();
      }
    };
  }

  /**
   * The version to describe to a client of that name, whose requests may be split among more; 0
   * only where none is served.
   */
  public Target described(String model, long version) {
    Target target = current(model, version);
    return target.version() != 0
        ? target
        : holders.apply(model).serving().keySet().stream()
            .findFirst()
            .map(served -> new Target(model, served))
            .orElse(target);
  }

  /** Resolves a name to the current one of the versions that it stands for. */
  public Target current(String model, long version) {
    Name name = names.get(model);
    return name == null || name.versions().isEmpty()
        ? new Target(model, version)
        : target(model, name, version == 0 ? current(name) : version);
  }

  private long current(Name name) {
    return available(name, name.versions()).get(0);
  }

  private List<Long> available(Name name, Set<Long> versions) {
    return failing.without(name.model(), holders.apply(name.model()).available(versions));
  }

  /**
   * Picks one of the versions that traffic is split among, else the current one. The share of a
   * version that is not available goes to the others, in proportion.
   */
  private long picked(Name name, RandomGenerator random) {
    if (name.percents().isEmpty()) {
      return current(name);
    }
    List<Long> versions = available(name, name.percents().keySet());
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
   * The same request for that model and version. Of a protobuf field that comes twice the last
   * counts, so the two are written behind the message, whose tensors nobody has to look at.
   */
  public static byte[] renamed(byte[] message, Target target) {
    String version = Long.toString(target.version());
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
      throw new UncheckedIOException("an array has room for what was counted", e);
    }
    return renamed;
  }
}
