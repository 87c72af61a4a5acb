// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.base.events;

import java.util.Locale;

/**
 * Something that a pipeline has seen, which an {@code Alert} may select.
 *
 * @param place the zone or the line; for {@code FOUND}, the message's topic, or empty for a frame
 * @param direction empty unless {@code CROSSED}
 */
public record PipelineSighting(
    String pipeline, String site, Type type, String place, String direction, String label) {

  /** The kinds of sighting. */
  public enum Type {
    ENTERED,
    LEFT,
    CROSSED,
    /** A pipeline without {@code objects} has kept a finding. */
    FOUND;

    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
