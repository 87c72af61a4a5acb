// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import com.fasterxml.jackson.annotation.JsonCreator;
import io.rhizome.simulator.data.Position;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A site of a mesh scenario. A field that is null has the value of the site's tier.
 *
 * @param at latitude and longitude; empty if unknown
 * @param users the site's share of the requests, relative to other sites
 * @param nodes the number of machines; with 0, the site has only users
 * @param delay the one-way delay of the uplink, on top of the distance
 */
public record SiteSetup(
    String name,
    List<Double> at,
    String tier,
    String region,
    Double users,
    @Nullable Integer nodes,
    @Nullable Bandwidth bandwidth,
    Duration delay) {

  public SiteSetup {
    name = SetupFields.name("name", name);
    at = SetupFields.list(at);
    SetupFields.require(
        at.isEmpty() || at.size() == 2, "at needs latitude and longitude, such as [52.5, 13.4]");
    var _ = position(at);
    tier = tier == null || tier.isEmpty() ? "edge" : tier;
    region = SetupFields.or(region, "");
    users = SetupFields.number("users", users, 1, 0, 1e15);
    nodes = nodes == null ? null : SetupFields.whole("nodes", nodes, 1, 0, TierSetup.MAX_NODES);
    delay = SetupFields.pause("delay", delay, Duration.ZERO);
  }

  /** Returns a site with the defaults. */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  public static SiteSetup named(String name) {
    return ScenarioTypes.withField(SiteSetup.class, "name", name);
  }

  /** Returns the position, or null if it is unknown. */
  public @Nullable Position position() {
    return position(at);
  }

  private static @Nullable Position position(List<Double> at) {
    return at.isEmpty() ? null : new Position(at.get(0), at.get(1));
  }
}
