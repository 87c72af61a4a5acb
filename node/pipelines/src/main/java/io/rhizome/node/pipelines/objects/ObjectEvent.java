// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.base.events.PipelineSighting;
import io.rhizome.store.Digest;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.Map;

/**
 * Something that an object has done.
 *
 * @param serial the number of the object's earlier events
 * @param place the zone or the line
 * @param direction empty unless it crossed
 * @param durationMillis its time in the zone; at a line, its time in view
 * @param counts the objects that are now in the zone by label, or the line's crossings by direction
 */
record ObjectEvent(
    PipelineSighting.Type type,
    Track track,
    int serial,
    String place,
    String direction,
    long durationMillis,
    Map<String, Long> counts) {

  private static final int ID_BYTES = 16;

  /** The same for a file that plays again, and if the next owner repeats the event. */
  String id() {
    String text = String.join(" ", track.id(), "" + serial, type.text(), place, direction);
    return HexFormat.of()
        .formatHex(Digest.newSha256().digest(text.getBytes(StandardCharsets.UTF_8)), 0, ID_BYTES);
  }
}
