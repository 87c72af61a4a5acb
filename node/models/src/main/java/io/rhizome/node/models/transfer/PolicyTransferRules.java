// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import io.rhizome.gossip.Member;
import io.rhizome.node.models.download.TransferRules;
import io.rhizome.node.policy.routing.PolicyRouting;
import io.rhizome.scheduler.Place;
import io.rhizome.scheduler.placement.SiteFacts;
import io.rhizome.store.release.Release;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Applies Routes, Sites and the rights of nodes to transfers. Files go where the Routes for all
 * tenants let the model run, which is also where placement puts it.
 *
 * @param policyAwaited true while the Routes are unknown
 * @param linkTo gives the terms of the link from this node's site to another
 */
record PolicyTransferRules(
    PolicyRouting routing, BooleanSupplier policyAwaited, Function<String, SiteFacts.Link> linkTo)
    implements TransferRules {
  @Override
  public Optional<String> denialReason(@Nullable Member peer, String model) {
    if (model.equals(Release.NAME)) {
      return Optional.empty(); // Every node may have the program, whatever a Route for "*" says.
    }
    if (policyAwaited.getAsBoolean()) {
      return Optional.of("this node does not have the mesh's policy yet");
    }
    return Optional.ofNullable(
        routing
            .rulesOfFiles(model)
            .checkRun(peer == null ? Place.UNKNOWN : routing.place(peer, peer)));
  }

  @Override
  public double price(String site, long bytes) {
    SiteFacts.Link link = linkTo.apply(site);
    if (link.remainingBytes() < bytes) {
      return Double.MAX_VALUE;
    }
    // Any cap makes a link dearer than one without.
    boolean capped = link.remainingBytes() != SiteFacts.Link.FREE.remainingBytes();
    return capped ? Math.nextUp(link.pricePerGb()) : link.pricePerGb();
  }
}
