// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.reports.history;

import io.rhizome.v1.MeshEvent;
import org.jspecify.annotations.Nullable;

/**
 * The identity of an event. An id counts only within the site that recorded it, so one site cannot
 * displace the event of another.
 *
 * @param observerSite null for an occurrence, which is kept once however many sites record it
 */
public record EventKey(long id, @Nullable String observerSite) {
  public static EventKey of(MeshEvent event) {
    return new EventKey(
        event.getId(), event.getHasOccurrence() ? null : event.getObserverSite().intern());
  }
}
