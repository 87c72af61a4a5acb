// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.cli.python;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.simulator.agent.Agent;
import io.rhizome.simulator.hop.LinkScheduler;
import io.rhizome.simulator.hop.NextHopRouter;
import io.rhizome.simulator.hop.NextHopRouter.Packet;
import io.rhizome.simulator.hop.NextHopRouter.Site;
import io.rhizome.simulator.hop.NextHopSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Passes each call of the next-hop routers of a run to their instances in one Python process. */
final class PythonNextHops implements NextHopSource {
  private final ChildAgent child;
  private int routers;

  PythonNextHops(ChildAgent child) {
    this.child = child;
  }

  @Override
  public NextHopRouter create(RandomGenerator random) {
    return child.hasMethod("next_packet") ? new Scheduler(routers++) : new Instance(routers++);
  }

  @Override
  public void finish() {
    child.finish(new Agent.News(List.of(), List.of(), List.of()));
  }

  @Override
  public void close() {
    child.close();
  }

  private final class Scheduler extends Instance implements LinkScheduler {
    Scheduler(int number) {
      super(number);
    }

    @Override
    public @Nullable Packet nextPacket(Neighbour neighbour, List<Packet> packets, Site site) {
      JsonNode position = call("next_packet", null, site, neighbour, packets);
      return position.isInt() ? packets.get(position.asInt()) : null;
    }
  }

  private class Instance implements NextHopRouter {
    private final int number;

    Instance(int number) {
      this.number = number;
    }

    @Override
    public @Nullable String route(Packet packet, Site site) {
      return call("route", packet, site).textValue();
    }

    @Override
    public double acknowledge(Packet packet, Site site) {
      return call("acknowledge", packet, site).asDouble();
    }

    @Override
    public void onAcknowledged(Packet packet, String neighbour, double elapsedMs, double value) {
      var _ = call("on_acknowledged", packet, null, neighbour, elapsedMs, value);
    }

    @Override
    public Map<String, Double> advertise(Site site) {
      Map<String, Double> advert = new TreeMap<>();
      call("advertise", null, site)
          .properties()
          .forEach(each -> advert.put(each.getKey(), each.getValue().asDouble()));
      return advert;
    }

    @Override
    public void onAdvert(String neighbour, Map<String, Double> advert) {
      var _ = call("on_advert", null, null, neighbour, advert);
    }

    /** Returns a missing value without a message if the class lacks the method. */
    JsonNode call(String method, @Nullable Packet packet, @Nullable Site site, Object... rest) {
      if (!child.hasMethod(method)) {
        return MissingNode.getInstance();
      }
      ObjectNode message =
          Messages.of("hop")
              .put("router", number)
              .put("method", method)
              .putPOJO("packet", packet)
              .putPOJO("site", site)
              .putPOJO("rest", rest);
      return child.ask(Messages.format(message), "result", "its method " + method).path("value");
    }
  }
}
