// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.edges;

import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.jvm.VirtualProcess;
import io.rhizome.storm.stage.Fault;
import io.rhizome.storm.stage.Outage;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import io.rhizome.storm.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** The host and the process of a server outside the mesh. It can be dead or silent. */
public final class StandIn {
  private static final Duration HALF_BLIP = Duration.ofSeconds(2);

  private final Stage stage;
  private final String kind;
  private final Host host;
  private final Runnable listen;
  private final List<Outage> outages = new ArrayList<>();
  private VirtualProcess process;

  /**
   * Starts a server on a new host, and waits until it listens.
   *
   * @param kind the kind of its outages
   * @param listen opens the server's port, in each new process
   */
  public StandIn(Stage stage, String kind, String name, String site, Runnable listen) {
    this.stage = stage;
    this.kind = kind;
    this.listen = listen;
    host = stage.mesh().host(name, site);
    process = start();
  }

  private VirtualProcess start() {
    List<VirtualProcess> started = new ArrayList<>();
    CompletableFuture.runAsync(listen, main -> started.add(host.start("main", main))).join();
    return started.get(0);
  }

  public String address() {
    return stage.world().network().address(host).getHostAddress();
  }

  /** Whether the server was well from a time until now. */
  public boolean wasWell(Duration since) {
    return stage.outagesSince(since).stream().noneMatch(outages::contains);
  }

  public boolean isWell() {
    return outages.stream().allMatch(Outage::isOver);
  }

  /**
   * Returns the faults NAME-dead and NAME-silent of the stand-ins that are given at the time.
   *
   * @param subjects the words of which a problem must contain one, if the fault lasts
   */
  public static Map<String, Fault> faults(String name, List<StandIn> servers, String... subjects) {
    return Map.of(
        name + "-dead",
        (stage, random) -> Stage.pick(servers, random).flatMap(one -> one.kill(subjects)),
        name + "-silent",
        (stage, random) -> Stage.pick(servers, random).flatMap(one -> one.freeze(subjects)));
  }

  /** Returns the faults of stand-ins that one node each uses. A problem must name the address. */
  public static Map<String, Fault> faults(
      String name, List<StandIn> servers, Function<StandIn, MeshNode> users) {
    return Map.of(
        name + "-dead",
        (stage, random) ->
            Stage.pick(servers, random)
                .flatMap(one ->
                    one.kill(one.address() + ":")
                        .map(outage -> outage.affects(List.of(users.apply(one))))),
        name + "-silent",
        (stage, random) ->
            Stage.pick(servers, random)
                .flatMap(one ->
                    one.freeze(one.address() + ":")
                        .map(outage -> outage.affects(List.of(users.apply(one))))));
  }

  /**
   * Returns a fault that kills the server for the seconds around a full minute, when nodes report.
   */
  public Fault blip() {
    return (_, random) -> {
      World world = stage.world();
      long minuteMillis = Duration.ofMinutes(1).toMillis();
      world.pass(
          Duration.ofMillis(
              Math.floorMod(-System.currentTimeMillis() - HALF_BLIP.toMillis(), minuteMillis)));
      Optional<Outage> outage = stage.isStormy() ? kill().map(stage::record) : Optional.empty();
      if (outage.isPresent()) {
        world.pass(HALF_BLIP.multipliedBy(2));
        outage.get().end(world);
      }
      return Optional.empty();
    };
  }

  private Optional<Outage> kill(String... subjects) {
    return strike(
        process::kill, new Outage(kind, host + " is dead", () -> process = start()), subjects);
  }

  private Optional<Outage> freeze(String... subjects) {
    return strike(process::freeze, new Outage(kind, host + " is silent", process::thaw), subjects);
  }

  private Optional<Outage> strike(Runnable blow, Outage outage, String... subjects) {
    if (!isWell()) {
      return Optional.empty();
    }
    blow.run();
    outages.add(outage);
    return Optional.of(outage.namedBy(List.of(subjects)));
  }
}
