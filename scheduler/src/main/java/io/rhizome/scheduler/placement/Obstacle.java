// SPDX-License-Identifier: Apache-2.0
package io.rhizome.scheduler.placement;

import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.RouteRules;
import org.jspecify.annotations.Nullable;

/** A hard limit that keeps a further copy off a node. */
public enum Obstacle {
  NOT_SELECTED("not selected by spec.nodes"),
  ROUTE("excluded by a Route's residency zones, tiers or security level, or by its rights"),
  DRAINING("drained or paused"),
  HAS_COPY("has a copy already"),
  NOT_REPORTING("unreachable"),
  DECLINED("an operator unloaded or removed it there"),
  FAILED("the last load failed"),
  CRASHES(
      "several nodes died while loading this version; replace it, or try `rhizome model load` on a node without a copy"),
  SIGNER("no trusted key signed the model"),
  ENGINE("lacks the model's engine"),
  DEVICE("no GPU with enough free memory"),
  MEMORY("not enough memory"),
  DISK("no room in the model store"),
  POWER("the site's powerBudgetWatts would be exceeded"),
  POWER_UNKNOWN("the site has a powerBudgetWatts, and one of its nodes does not report"),
  NO_SOURCE("no living node has the model's files"),
  LINK_CAP("the transfer would exceed monthlyCapGb"),
  QUOTA("ruled out by the bounds on replicas");

  private final String text;

  Obstacle(String text) {
    this.text = text;
  }

  /** The reason why a node must hold no copy of a model with these Routes; null if it may. */
  public static @Nullable Obstacle toHold(RouteRules routes, Place place, boolean draining) {
    if (routes.checkRun(place) != null) {
      return ROUTE;
    }
    return draining ? DRAINING : null;
  }

  /** The explanation for operators. */
  public String text() {
    return text;
  }
}
