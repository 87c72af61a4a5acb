// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.resources;

import io.rhizome.text.Suggestions;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The resource kinds that users may declare. All other kinds are internal. */
public enum Kind {
  /** An alias of a model. */
  MODEL("Model"),
  /** The nodes that hold a model. */
  PLACEMENT("Placement"),
  /** Rules for routing requests. */
  ROUTE("Route"),
  /** The rights and limits of a tenant. */
  TENANT("Tenant"),
  /** Rules for the whole mesh. */
  MESH("Mesh"),
  /** A condition that people are told of. */
  ALERT("Alert"),
  /** A server that is told of alerts. */
  RECEIVER("Receiver"),
  /** A pause in the messages of alerts. */
  SILENCE("Silence"),
  /** A physical location of nodes. */
  SITE("Site"),
  /** The replacement of a model version, in waves of sites. */
  ROLLOUT("Rollout"),
  /** A source, the models that run on it, and the sinks of their results. */
  PIPELINE("Pipeline"),
  /** The move of the nodes to another release of Rhizome, in waves of sites. */
  UPGRADE("Upgrade"),
  /** The stop, resumption or completion of an upgrade. */
  UPGRADE_STEP("UpgradeStep");

  private final String text;

  Kind(String text) {
    this.text = text;
  }

  /** Returns the kind's name in YAML. */
  public String text() {
    return text;
  }

  /** Looks up a kind by name. */
  public static Optional<Kind> of(String text) {
    return Arrays.stream(values()).filter(kind -> kind.text.equals(text)).findFirst();
  }

  /** Parses a kind name; the {@link IllegalArgumentException} suggests the closest match. */
  public static Kind parse(String text) {
    return of(text)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "unknown kind '" + text + "'" + Suggestions.suggestion("", text, known())));
  }

  private static List<String> known() {
    return Arrays.stream(values()).map(Kind::text).toList();
  }

  /** The kind's JSON Schema, draft 2020-12, as text. */
  public String schema() {
    return Schemas.text("/schemas/" + text + ".json");
  }
}
