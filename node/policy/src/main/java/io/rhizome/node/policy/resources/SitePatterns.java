// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.node.base.text.Glob;
import io.rhizome.node.policy.PolicySnapshot;
import io.rhizome.node.policy.Resource;
import io.rhizome.node.policy.ResourceKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Gives each site the {@code Site} document that describes it: the one of its name, or else the one
 * whose {@code spec.sites} is the longest pattern that matches.
 */
public final class SitePatterns {
  /** The kind of an enrollment. Its package depends on this one. */
  private static final String NODE = "Node";

  private SitePatterns() {}

  /** True if a change of this kind can change what {@link #expand} returns. */
  public static boolean dependsOn(String kind) {
    return kind.equals(Kind.SITE.text()) || kind.equals(NODE);
  }

  /**
   * Returns a policy with one {@code Site} for each described site, under the site's name, and
   * nothing else.
   */
  public static PolicySnapshot expand(PolicySnapshot policy) {
    Map<String, Resource> documents = new TreeMap<>();
    policy.list(Kind.SITE.text()).forEach((key, document) -> documents.put(key.name(), document));
    SortedMap<ResourceKey, Resource> sites = new TreeMap<>();
    match(documents, SitePatterns::patternOf, () -> knownSites(policy))
        .forEach((site, document) -> {
          ResourceKey key = new ResourceKey(Kind.SITE.text(), site);
          sites.put(
              key,
              new Resource(
                  key,
                  document.version(),
                  document.body(),
                  document.author(),
                  document.stampMillis()));
        });
    return new PolicySnapshot(policy.version(), sites);
  }

  /** Bodies are canonical JSON, so most need no parsing. */
  private static String patternOf(Resource document) {
    return document.body().contains("\"sites\":")
        ? CanonicalJson.read(document.body()).path("sites").asText()
        : "";
  }

  /**
   * Returns the document of each site. Of equally long patterns, the first document in the map
   * wins.
   *
   * @param patternOf gives a document's pattern; empty if it describes the site of its name
   * @param known gives the sites that patterns are tried on; called only if there is a pattern
   */
  public static <T> SortedMap<String, T> match(
      Map<String, T> documents, Function<T, String> patternOf, Supplier<Set<String>> known) {
    SortedMap<String, T> sites = new TreeMap<>();
    List<T> withPattern = new ArrayList<>();
    documents.forEach((name, document) -> {
      if (patternOf.apply(document).isEmpty()) {
        sites.put(name, document);
      } else {
        withPattern.add(document);
      }
    });
    withPattern.sort(
        Comparator.comparingInt(document -> -patternOf.apply(document).replace("*", "").length()));
    Set<String> names = withPattern.isEmpty() ? Set.of() : known.get();
    for (T document : withPattern) {
      names.stream()
          .filter(name -> !name.isEmpty())
          .filter(Glob.compile(patternOf.apply(document)).asMatchPredicate())
          .forEach(name -> sites.putIfAbsent(name, document));
    }
    return sites;
  }

  /** The sites with an enrolled node. A leaf that lacks far nodes knows only some of them. */
  public static Set<String> knownSites(PolicySnapshot policy) {
    Set<String> sites = new HashSet<>(enrolledSites(policy, Long.MAX_VALUE));
    sites.addAll(FleetSummary.in(policy).sites());
    return sites;
  }

  /** Returns the site in the body of an enrollment; empty if it has none. */
  public static String siteIn(String enrollment) {
    return CanonicalJson.read(enrollment).at("/labels/site").asText();
  }

  /** The sites with a node that was enrolled up to a version of policy. */
  public static Set<String> enrolledSites(PolicySnapshot policy, long version) {
    return policy.resources().values().stream()
        .filter(node -> node.key().kind().equals(NODE) && node.version() <= version)
        .map(node -> siteIn(node.body()))
        .filter(site -> !site.isEmpty())
        .collect(Collectors.toSet());
  }
}
