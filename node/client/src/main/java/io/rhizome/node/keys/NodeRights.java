// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.keys;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The rights of an enrolled node. A name that ends in {@code *} stands for all names with that
 * start. Immutable.
 *
 * @param tenants the tenants that it may speak for and serve, with {@link #NO_TENANT} for callers
 *     without one; empty for all
 * @param models the models that it may hold, serve and ask for, by their own names and not by
 *     aliases; empty for all
 */
public record NodeRights(Vote vote, List<String> tenants, List<String> models) {
  /** Stands for the callers without a tenant. No tenant can have this name. */
  public static final String NO_TENANT = "-";

  /** Most nodes store every enrollment, so each list is short. */
  public static final int MAX_NAMES = 16;

  private static final String ANY = "*";
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,63}\\*?");

  /** The rights of a node whose enrollment names none. */
  public static final NodeRights ALL = new NodeRights(Vote.YES, List.of(), List.of());

  /** Whether a node may vote on policy. */
  public enum Vote {
    YES,
    /** The node gets no new vote. Others accept its present one until it is handed over. */
    ENDING,
    NO;

    /** The spelling in policy and in lists of nodes. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Reads {@link #text}. Any other word grants nothing. */
    public static Vote of(String text) {
      return text.equals(YES.text()) ? YES : text.equals(ENDING.text()) ? ENDING : NO;
    }
  }

  /** Sorts the names; throws {@link IllegalArgumentException} for an invalid one. */
  public NodeRights {
    tenants = canonical("tenants", tenants, NO_TENANT);
    models = canonical("models", models, ANY);
  }

  private static List<String> canonical(String field, List<String> names, String special) {
    for (String name : names) {
      if (!name.equals(ANY) && !name.equals(special) && !NAME.matcher(name).matches()) {
        throw new IllegalArgumentException(
            "%s: '%s' is not a name in the mesh; use 1 to 64 letters, digits, '.', '-' and '_', and '*' only at the end"
                .formatted(field, name));
      }
    }
    List<String> sorted = names.stream().distinct().sorted().toList();
    if (sorted.size() > MAX_NAMES) {
      throw new IllegalArgumentException(
          "%s: at most %d names, not %d; let one that ends in '*' stand for several"
              .formatted(field, MAX_NAMES, sorted.size()));
    }
    return sorted.contains(ANY) ? List.of() : sorted;
  }

  public NodeRights withVote(Vote other) {
    return new NodeRights(other, tenants, models);
  }

  /** Returns whether some tenant or model is excluded. */
  public boolean limitsRequests() {
    return !tenants.isEmpty() || !models.isEmpty();
  }

  public boolean allowsModel(String model) {
    return matches(models, model);
  }

  /**
   * Returns why the node may neither send nor get a request, or null if it may.
   *
   * @param tenant empty for a caller without one; null to check the model alone
   */
  public @Nullable String denialReason(@Nullable String tenant, String model) {
    if (!allowsModel(model)) {
      return "its rights exclude model '" + model + "'";
    }
    if (tenant == null || matches(tenants, tenant.isEmpty() ? NO_TENANT : tenant)) {
      return null;
    }
    return tenant.isEmpty()
        ? "its rights exclude callers without a tenant"
        : "its rights exclude tenant '" + tenant + "'";
  }

  /** Returns whether these rights allow every request that the others allow. */
  public boolean covers(NodeRights others) {
    return coversTenants(others) && covers(models, others.models);
  }

  /** Returns whether these rights allow every tenant that the others allow. */
  public boolean coversTenants(NodeRights others) {
    return covers(tenants, others.tenants);
  }

  private static boolean covers(List<String> wide, List<String> narrow) {
    return wide.isEmpty()
        || (!narrow.isEmpty() && narrow.stream().allMatch(name -> matches(wide, name)));
  }

  private static boolean matches(List<String> patterns, String name) {
    for (int i = 0; i < patterns.size(); i++) {
      String pattern = patterns.get(i);
      if (pattern.endsWith(ANY)
          ? name.regionMatches(0, pattern, 0, pattern.length() - 1)
          : name.equals(pattern)) {
        return true;
      }
    }
    return patterns.isEmpty();
  }

  /** Describes the rights, as in {@code no vote; tenants=bridge}, or {@code all}. */
  public String text() {
    List<String> limits = new ArrayList<>();
    if (vote != Vote.YES) {
      limits.add(vote == Vote.NO ? "no vote" : "vote ending");
    }
    if (!tenants.isEmpty()) {
      limits.add("tenants=" + String.join(",", tenants));
    }
    if (!models.isEmpty()) {
      limits.add("models=" + String.join(",", models));
    }
    return limits.isEmpty() ? "all" : String.join("; ", limits);
  }
}
