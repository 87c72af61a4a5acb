// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.gossip.Residency;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.FarMembers;
import io.rhizome.node.models.support.ModelException;
import io.rhizome.node.models.support.ModelException.Code;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.PolicyStore;
import io.rhizome.node.policy.PolicyWatcher;
import io.rhizome.node.policy.Resource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a model that is away from one that does not exist. Clients try again for the first, and
 * give up on the second. Callers check first that the tenant may know of the model.
 *
 * <p>Version 0 stands for any version. Thread-safe; does not block.
 */
public final class MissingModels {
  private static final Logger log = LoggerFactory.getLogger(MissingModels.class);
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final Set<String> KINDS = Set.of("Model", "Placement");
  private static final int MAX_NAMES = 8;

  private final Supplier<MembershipView> membership;
  private final AbsentHolders absent;
  private final FarMembers far;
  private volatile Set<Named> named = Set.of();

  private volatile UnaryOperator<String> shownName = UnaryOperator.identity();

  private record Named(String model, long version) {}

  public MissingModels(Supplier<MembershipView> membership, AbsentHolders absent, FarMembers far) {
    this.membership = membership;
    this.absent = absent;
    this.far = far;
  }

  /** Finds the holders that a leaf does not follow. Ask it before taking a model for missing. */
  public FarMembers far() {
    return far;
  }

  public AbsentHolders absent() {
    return absent;
  }

  /** Lets errors call the models that are away as their engines do. */
  public void showNamesBy(UnaryOperator<String> names) {
    shownName = names;
  }

  /** Starts to count the models that policy names as known. */
  public void watch(PolicyStore store) {
    var _ = PolicyWatcher.ofKinds(store, KINDS::contains, this::applyPolicy);
  }

  private void applyPolicy(PolicySnapshot policy) {
    Set<Named> next = new HashSet<>();
    for (String kind : KINDS) {
      for (Resource resource : policy.list(kind).values()) {
        try {
          JsonNode spec = JSON.readTree(resource.body());
          String model = spec.path("model").asText(resource.key().name());
          next.add(new Named(model, 0));
          spec.path("versions").forEach(version -> next.add(new Named(model, version.asLong())));
        } catch (JsonProcessingException e) {
          log.warn("{} is not understood: {}", resource.key(), e.getOriginalMessage());
        }
      }
    }
    named = next;
  }

  /**
   * Returns the error for a model that no usable node serves: {@code UNAVAILABLE} if it is away,
   * else {@code NOT_FOUND} with the given reason.
   */
  public ModelException error(String model, long version, String reason) {
    // A model that policy names may have an alias, whose users must not learn of other versions.
    String advice = named.contains(new Named(model, 0)) ? "" : advice(model, version);
    return whyAway(model, version)
        .map(why -> new ModelException(Code.UNAVAILABLE, why))
        .orElseGet(() ->
            new ModelException(
                Code.NOT_FOUND, "no %s: %s%s".formatted(describe(model, version), reason, advice)));
  }

  /**
   * Returns the end of the error for a version that no usable node serves: the command that loads
   * it, or the versions that exist. Only for callers who asked by the model's own name.
   */
  public String advice(String model, long version) {
    MembershipView view = membership.get();
    // A paused node advertises its models as stored.
    String paused =
        list(
            view.members().values().stream()
                .filter(member -> member.status().usable())
                .filter(member -> member.state().labels().containsKey("paused"))
                .filter(member ->
                    member.state().models().stream()
                        .anyMatch(held -> matches(held, model, version)))
                .map(member ->
                    member.state().labels().getOrDefault("name", member.id().shortName())));
    String advice = advice(view.models(), model, version);
    return paused.isEmpty() || advice.isEmpty()
        ? advice
        : "; a paused node has it (%s), so run `rhizome node resume` there".formatted(paused);
  }

  static String advice(Stream<Residency> all, String model, long version) {
    List<Residency> copies =
        all.filter(held -> matches(held, model, 0) && !EngineResidency.isEngineModel(held))
            .toList();
    List<Residency> wanted = copies.stream().filter(held -> matches(held, model, version)).toList();
    if (copies.isEmpty() || wanted.stream().anyMatch(held -> held.state().isServed())) {
      return "";
    }
    if (!wanted.isEmpty()) {
      return "; it is only stored, so load it with: `rhizome model load "
          + model
          + (version == 0 ? "" : " --version " + version)
          + "`";
    }
    List<String> versions =
        copies.stream().map(Residency::version).distinct().sorted().map(String::valueOf).toList();
    int older = Math.max(0, versions.size() - MAX_NAMES);
    return "; there is no such version on the nodes that are up, only "
        + String.join(", ", versions.subList(older, versions.size()))
        + (older > 0 ? " and " + older + " older" : "");
  }

  /** Returns a message if absent nodes or engines had the model, or if policy names it. */
  public Optional<String> whyAway(String model, long version) {
    List<String> sites = sitesOf(model, version).toList();
    String what = describe(shownName.apply(model), version) + " is unavailable: ";
    if (!sites.isEmpty()) {
      Stream<String> nodes =
          absent
              .all()
              .filter(holding -> matches(holding.model(), model, version))
              .map(AbsentHolders.Holding::name);
      return Optional.of(
          what
              + "its holders"
              + at(sites.stream())
              + " are away ("
              + list(nodes)
              + "); try again later");
    }
    String idle =
        list(
            membership.get().members().values().stream()
                .filter(member -> member.status().usable() && hasAway(member, model, version))
                .map(member ->
                    member.state().labels().getOrDefault("name", member.id().shortName())));
    if (!idle.isEmpty()) {
      return Optional.of(
          what
              + "its engine is down, paused or busy with other work ("
              + idle
              + "); try again later");
    }
    return named.contains(new Named(model, version))
        ? Optional.of(what + "policy names it, but no node that is up serves it")
        : Optional.empty();
  }

  /** Returns whether a usable node has the model's files, loaded or not. */
  public boolean isStored(String model, long version) {
    return membership.get().models().anyMatch(held -> matches(held, model, version));
  }

  /** Returns the words that name the holders' sites at the end of a message; empty if none has. */
  public String holderSites(String model, long version) {
    Stream<String> usable =
        membership.get().members().values().stream()
            .filter(member -> member.status().usable() && serves(member, model, version))
            .map(member -> member.state().labels().getOrDefault("site", ""));
    String where = at(Stream.concat(usable, sitesOf(model, version)));
    return where.isEmpty() ? "" : "; its holders are" + where;
  }

  private Stream<String> sitesOf(String model, long version) {
    return absent
        .all()
        .filter(holding -> matches(holding.model(), model, version))
        .map(AbsentHolders.Holding::site);
  }

  private static boolean serves(Member member, String model, long version) {
    return member.state().models().stream()
        .anyMatch(held -> held.state().isServed() && matches(held, model, version));
  }

  private static boolean matches(Residency held, String model, long version) {
    return held.model().equals(model) && (version == 0 || held.version() == version);
  }

  private static String at(Stream<String> sites) {
    List<String> names = sites.filter(site -> !site.isEmpty()).distinct().sorted().toList();
    if (names.isEmpty()) {
      return "";
    }
    return (names.size() == 1 ? " at site " : " at sites ") + list(names.stream());
  }

  private static String list(Stream<String> all) {
    List<String> names = all.distinct().sorted().toList();
    String listed = String.join(", ", names.subList(0, Math.min(names.size(), MAX_NAMES)));
    return listed
        + (names.size() > MAX_NAMES ? " and " + (names.size() - MAX_NAMES) + " more" : "");
  }

  private static boolean hasAway(Member member, String model, long version) {
    return member.state().models().stream()
        .anyMatch(held -> matches(held, model, version) && EngineResidency.isAway(held));
  }

  private static String describe(String model, long version) {
    return "model '" + model + "'" + (version == 0 ? "" : " version " + version);
  }
}
