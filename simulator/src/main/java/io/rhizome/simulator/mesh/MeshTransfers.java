// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.mesh;

import io.rhizome.gossip.Member;
import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.Simulation;
import io.rhizome.simulator.link.Traffic;
import io.rhizome.simulator.mesh.MeshLayout.Machine;
import io.rhizome.simulator.swarm.SwarmMember;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The downloads of one model in a run. Each node fetches from the holders that it knows of. */
final class MeshTransfers implements SwarmMember.Swarm {
  private static final int CHUNK_BYTES = 1 << 20;

  private final MeshRun run;
  private final String model;
  private final ChunkIndex index;
  private final Random random;
  private final SortedMap<NodeId, SwarmMember> members = new TreeMap<>();
  private final SortedMap<NodeId, List<Consumer<@Nullable String>>> waiting = new TreeMap<>();

  MeshTransfers(MeshRun run, String model, long seed) {
    this.run = run;
    this.model = model;
    this.random = new Random(seed);
    long bytes = run.world.model(model).size().bytes();
    List<Chunk> chunks = new ArrayList<>();
    for (long offset = 0; offset < bytes; offset += CHUNK_BYTES) {
      Digest digest = Digest.sha256(ByteBuffer.allocate(Long.BYTES).putLong(offset).array());
      chunks.add(new Chunk(offset, (int) Math.min(CHUNK_BYTES, bytes - offset), digest));
    }
    index = new ChunkIndex(chunks);
  }

  /** Fetches the files to a node, and then reports the error, or null. */
  void fetch(NodeId node, Consumer<@Nullable String> ended) {
    List<Consumer<@Nullable String>> callers =
        waiting.computeIfAbsent(node, first -> new ArrayList<>());
    callers.add(ended);
    if (callers.size() == 1) {
      member(node).fetch();
    }
  }

  void onCrash(NodeId node) {
    waiting.remove(node);
    member(node).kill();
  }

  void onRestart(NodeId node) {
    member(node).restart();
  }

  @Override
  public SwarmMember member(NodeId id) {
    SwarmMember member = members.get(id);
    if (member == null) {
      MeshNode node = run.node(id);
      Simulation simulation = run.simulation;
      String site = node.machine.site().name();
      member =
          new SwarmMember(this, simulation.time(), simulation.queue(), index, random, id, site);
      members.put(id, node.models.has(model) ? member.hold() : member);
    }
    return member;
  }

  @Override
  public List<SwarmMember> peers(SwarmMember of) {
    MeshNode node = run.node(of.id());
    return node.membership().members().values().stream()
        .filter(peer -> peer.status().usable() && !peer.id().equals(of.id()))
        .filter(peer -> holds(peer) || machine(peer.id()).site().equals(node.machine.site()))
        .map(peer -> member(peer.id()))
        .toList();
  }

  private boolean holds(Member peer) {
    return peer.state().models().stream().anyMatch(held -> held.model().equals(model));
  }

  @Override
  public double price(SwarmMember one, SwarmMember other) {
    return run.link(machine(one.id()).site(), machine(other.id()).site()).pricePerGb();
  }

  @Override
  public void send(SwarmMember from, SwarmMember to, int payloadBytes, Runnable arrive) {
    int bytes = payloadBytes == 0 ? index.chunks().size() / 4 : payloadBytes;
    run.node(from.id()).send(to.id(), mayPass(from), Traffic.MODEL, bytes, arrive);
  }

  @Override
  public List<NodeId> relays(SwarmMember from, NodeId to) {
    return run.node(from.id()).relays(to, mayPass(from)).orElse(List.of());
  }

  private Predicate<NodeId> mayPass(SwarmMember sender) {
    return relay -> run.node(sender.id()).policy.mayRelayFiles(model, relay);
  }

  @Override
  public void onVerified(SwarmMember member, int chunk) {
    run.node(member.id()).placement.onProgress();
  }

  @Override
  public void onEnded(SwarmMember member, @Nullable String error) {
    Objects.requireNonNull(waiting.remove(member.id())).forEach(caller -> caller.accept(error));
  }

  private Machine machine(NodeId id) {
    return run.node(id).machine;
  }
}
