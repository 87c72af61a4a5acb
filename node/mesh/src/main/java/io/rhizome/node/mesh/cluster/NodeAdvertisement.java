// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.mesh.cluster;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.NodeState;
import io.rhizome.gossip.Residency;
import io.rhizome.gossip.swim.Swim;
import io.rhizome.gossip.transport.GossipLoop;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.base.storage.EncryptedDevices;
import io.rhizome.node.mesh.discovery.OwnAddress;
import io.rhizome.node.mesh.identity.EnrolledMembers;
import io.rhizome.node.mesh.members.EngineResidency;
import io.rhizome.node.mesh.members.Places;
import io.rhizome.node.mesh.paths.MemberAddresses;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The state that this node advertises: its addresses, which may change at runtime, and its cell,
 * labels and models. Thread-safe.
 */
public final class NodeAdvertisement {
  /** The label with the number of the release that a node runs. */
  public static final String VERSION_LABEL = "rhizome.version";

  private static final String DRAINED = "drained";
  private static final String RETIRING = "retiring";

  private final NodeConfig config;
  private final OwnAddress address;
  private final SortedMap<String, String> labels;
  private @Nullable GossipLoop gossip;

  private List<Residency> held = List.of();
  private List<Residency> attached = List.of();
  private boolean paused;
  private final SortedMap<String, String> measured = new TreeMap<>();

  public NodeAdvertisement(
      NodeConfig config, OwnAddress address, SortedMap<String, String> labels) {
    this.config = config;
    this.address = address;
    this.labels = labels;
  }

  /** Merges the configured labels, the enrollment's labels, which override them, and the name. */
  public static SortedMap<String, String> labels(
      NodeConfig config, NodeId id, EnrolledMembers enrolled) {
    SortedMap<String, String> all = new TreeMap<>(config.labels());
    all.putAll(enrolled.labels(id));
    String name =
        config.name().isEmpty() ? enrolled.name(id).orElse(id.shortName()) : config.name();
    all.put("name", name);
    all.compute(
        Places.ENCRYPTED_LABEL,
        (label, configured) -> EncryptedDevices.holdDataOf(config) ? "true" : null);
    return all;
  }

  public SortedMap<String, String> labels() {
    return labels;
  }

  /** The address for peers. */
  public Endpoint mesh() {
    return address.follow(config.mesh().advertised(address.host()));
  }

  /** The address for clients. */
  public Endpoint api() {
    return address.follow(config.api().advertised(address.host()));
  }

  /** The machine's current address. */
  public String machine() {
    return address.host();
  }

  /** The machine's further addresses. There are none if the settings name one address. */
  public List<String> otherHosts() {
    return config.mesh().onAny() && config.mesh().advertise().isEmpty()
        ? address.others()
        : List.of();
  }

  /** The configured seeds, excluding this node. */
  public List<Endpoint> otherSeeds() {
    return config.seeds().stream().filter(seed -> !seed.equals(mesh())).toList();
  }

  public synchronized NodeState state() {
    SortedMap<String, String> marked = new TreeMap<>(labels);
    marked.putAll(measured);
    if (paused) {
      marked.put("paused", "true");
    }
    List<String> others = otherHosts();
    if (!others.isEmpty()) {
      putIfFitting(marked, MemberAddresses.LABEL, String.join(",", others));
    }
    putIfFitting(marked, VERSION_LABEL, Version.NUMBER);
    if (!paused) {
      List<Residency> all = Stream.of(held, attached).flatMap(List::stream).toList();
      return new NodeState(mesh(), api(), marked, all);
    }

    List<Residency> stored =
        Stream.concat(
                held.stream().map(model -> model.in(Residency.State.STORED)),
                attached.stream().map(EngineResidency::asAway))
            .toList();
    return new NodeState(mesh(), api(), marked, stored);
  }

  /** The operator's labels come first, and the mesh works without this one. */
  private void putIfFitting(SortedMap<String, String> marked, String label, String value) {
    marked.put(label, value);
    try {
      Swim.check(new NodeState(mesh(), api(), marked, List.of()));
    } catch (IllegalArgumentException tooLarge) {
      marked.remove(label);
    }
  }

  /** Starts publishing changes to gossip. */
  public synchronized void startPublishing(GossipLoop mesh) {
    gossip = mesh;
    if (!config.mesh().onLoopback() || config.api().advertise().isEmpty()) {
      address.watch(this::publishToGossip);
    }
    publishToGossip();
  }

  /** Advertises the models that the node holds. */
  public synchronized void setModels(List<Residency> loaded) {
    held = loaded;
    publishToGossip();
  }

  /** Advertises the models that the node's engines serve. */
  public synchronized void setEngineModels(List<Residency> served) {
    attached = served;
    publishToGossip();
  }

  /** Advertises whether the node is paused. A paused node advertises no served models. */
  public synchronized void pause(boolean now) {
    paused = now;
    publishToGossip();
  }

  /** Advertises whether the node is drained, and whether it is then about to be retired. */
  public void setDrained(boolean drained, boolean retiring) {
    String value = retiring ? RETIRING : "true";
    setMeasured(DRAINED, drained ? value : "");
  }

  /** Returns whether this node is about to be retired. */
  public synchronized boolean retires() {
    return RETIRING.equals(measured.get(DRAINED));
  }

  /** Returns whether a member advertises that it is about to be retired. */
  public static boolean isRetiring(Member member) {
    return RETIRING.equals(member.state().labels().get(DRAINED));
  }

  /** True if a member is drained, whether or not it retires. */
  public static boolean isDrained(Member member) {
    return member.state().labels().containsKey(DRAINED);
  }

  /**
   * Advertises a measurement as a label. Removes it if the value is empty or does not fit.
   *
   * @return false if the value does not fit
   */
  public synchronized boolean setMeasured(String label, String value) {
    if (!value.equals(measured.getOrDefault(label, ""))) {
      measured.compute(label, (same, old) -> value.isEmpty() ? null : value);
      try {
        Swim.check(state()); // Gossip may not run yet.
        publishToGossip();
      } catch (IllegalArgumentException tooLarge) {
        measured.remove(label);
        publishToGossip();
        return false;
      }
    }
    return true;
  }

  private synchronized void publishToGossip() {
    GossipLoop running = gossip;
    if (running != null) {
      running.publish(state());
    }
  }
}
