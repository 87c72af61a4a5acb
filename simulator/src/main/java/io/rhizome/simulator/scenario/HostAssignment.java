// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.scenario;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeState;
import io.rhizome.simulator.SimNode;
import io.rhizome.simulator.Simulation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Maps a scenario's host numbers to current host names. A replaced host keeps its number and gets a
 * new name.
 */
final class HostAssignment {
  private final Simulation mesh;
  private final Scenario scenario;
  private final Random random;
  private final List<String> names = new ArrayList<>();
  private int replaced;
  private int publications;

  HostAssignment(Simulation mesh, Scenario scenario) {
    this.mesh = mesh;
    this.scenario = scenario;
    this.random = new Random(mesh.seed());
    for (int i = 0; i < scenario.nodes(); i++) {
      names.add(scenario.host(i));
    }
  }

  void startAll() {
    names.forEach(this::start);
    names.forEach(name -> mesh.disk(name).snapshot());
  }

  /** Starts or restarts a host from its disk. */
  void start(String name) {
    List<Endpoint> seeds =
        List.of(Simulation.endpointOf(names.get(0)), Simulation.endpointOf(names.get(1)));
    mesh.start(name, Simulation.stateOf(name), seeds);
  }

  /** Starts an additional host. */
  void startAnother() {
    String name = scenario.host(names.size());
    names.add(name);
    start(name);
  }

  /** Crashes a host permanently and starts a new identity in its place. */
  void replace(String name) {
    mesh.node(name).ifPresent(mesh::crash);
    String next = name.replaceAll("-.*", "") + "-" + ++replaced;
    names.set(names.indexOf(name), next);
    start(next);
  }

  /** Makes a node publish a changed state. */
  void publish(SimNode node) {
    SortedMap<String, String> labels = new TreeMap<>();
    labels.put("name", node.host());
    labels.put("said", String.valueOf(++publications));
    NodeState before = Simulation.stateOf(node.host());
    node.publish(before.withLabels(labels));
  }

  /** Resolves a selector to current host names. */
  List<String> names(HostSelector hosts) {
    if (hosts.all()) {
      return List.copyOf(names);
    }
    if (hosts.any() > 0) {
      List<String> running = new ArrayList<>(mesh.running().stream().map(SimNode::host).toList());
      Collections.shuffle(running, random);
      return running.subList(0, Math.min(hosts.any(), running.size()));
    }
    List<String> chosen = new ArrayList<>();
    for (HostSelector.Range range : hosts.ranges()) {
      chosen.addAll(names.subList(range.first(), range.last() + 1));
    }
    return Collections.unmodifiableList(chosen);
  }

  /** Returns the selected nodes that are running. */
  List<SimNode> running(HostSelector hosts) {
    List<SimNode> running = new ArrayList<>();
    for (String name : names(hosts)) {
      mesh.node(name).filter(SimNode::isRunning).ifPresent(running::add);
    }
    return running;
  }
}
