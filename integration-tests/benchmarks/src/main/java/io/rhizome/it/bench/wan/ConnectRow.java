// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import io.rhizome.it.bench.Readings;
import io.rhizome.it.bench.Scale;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanLink;
import io.rhizome.it.wan.WanSite;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;

/** Requests through {@code rhizome connect}, while its entry's site fails and its host moves. */
final class ConnectRow implements WanRow {
  private static final int CLIENTS = 4;
  private static final Duration PAUSE = Duration.ofMillis(200);
  private static final Duration RETURN_LIMIT = Duration.ofMinutes(2);

  /**
   * The consecutive responses from a site that show it to be the entry, whatever a router tries.
   */
  private static final int PROOF_RESPONSES = 10;

  @Override
  public String name() {
    return "connect";
  }

  @Override
  public List<String> method(Scale scale) {
    return """
    A laptop behind a NAT, 5 ms from the core, runs `rhizome connect` with the address of c1. All
    nodes hold the model, so the entry's site serves. %d REST clients pause 200 ms between
    requests. Once a serves, it is cut for %d s; halfway, the laptop's address changes. After a's
    return, the laptop moves behind another NAT. return_s: the longer time, after the return and
    after the move, until a has served %d requests in a row.
    """
        .formatted(CLIENTS, outage(scale).toSeconds(), PROOF_RESPONSES)
        .lines()
        .toList();
  }

  private static Duration outage(Scale scale) {
    return scale.seconds(120, 30);
  }

  @Override
  public Readings run(ThreeSites sites, Scale scale) throws IOException, InterruptedException {
    sites.placeModelEverywhere();
    WanHost laptop = sites.bed().addNatSite("office", WanLink.ofMillis(5)).addHost();
    WanSite road = sites.bed().addNatSite("road", WanLink.ofMillis(5), "10.0.7");
    Callable<String> client = ConnectClient.start(sites.mesh(), laptop, sites.node("c1"));
    WanSite a = sites.site("a");
    Set<String> nearest = sites.namesIn(a);

    try (WanLoad load =
        new WanLoad(Collections.nCopies(CLIENTS, client), PAUSE, Integer.MAX_VALUE, this::note)) {
      double first = secondsUntilServedBy(nearest, load);
      if (Double.isNaN(first)) {
        throw new IllegalStateException("the nearest site never became the entry");
      }
      a.cut();
      note("cut a after " + load.ended() + " requests");
      Thread.sleep(outage(scale).toMillis() / 2);
      laptop.changeAddress();
      note("changed the address after " + load.ended() + " requests");
      Thread.sleep(outage(scale).toMillis() / 2);
      a.restore();
      double afterOutage = secondsUntilServedBy(nearest, load);
      laptop.moveTo(road);
      note("moved after " + load.ended() + " requests");
      double afterMove = secondsUntilServedBy(nearest, load);
      return load.stop()
          .with("first_nearest_s", first)
          .with("return_after_outage_s", afterOutage)
          .with("return_after_move_s", afterMove)
          .with("return_s", Math.max(afterOutage, afterMove));
    }
  }

  private static double secondsUntilServedBy(Set<String> nodes, WanLoad load) {
    int enough = load.answered() + PROOF_RESPONSES;
    return ThreeSites.secondsUntil(
        RETURN_LIMIT, () -> load.answered() >= enough && load.lastServedBy(nodes, PROOF_RESPONSES));
  }
}
