// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.ollama;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.Member;
import io.rhizome.gossip.MembershipView;
import io.rhizome.mesh.v1.GetOllamaManifestResponse;
import io.rhizome.node.base.runtime.EventLoops;
import io.rhizome.node.executor.devices.HostSystem;
import io.rhizome.node.mesh.members.Weights;
import io.rhizome.node.models.download.SharedTransfers;
import io.rhizome.node.models.support.LoadProgress;
import io.rhizome.node.models.support.ModelException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** Chooses the holders from which a model is copied, and runs one copy at a time. Thread-safe. */
final class PeerCopies {
  static final boolean APPLE_SILICON = HostSystem.MAC && HostSystem.ARM;

  /** The most holders that are asked for a manifest. */
  private static final int MAX_ASKED = 4;

  private final Supplier<MembershipView> membership;
  private final OllamaPeers peers;
  private final SharedTransfers transfers;
  private final EventLoops loops;

  /** Ollama joins two pulls of one layer, and both fail if the first one's registry closes. */
  private final ReentrantLock turn = new ReentrantLock(true);

  /** A model that a peer is ready to send. */
  record Source(String model, OllamaName name, OllamaManifest manifest) {}

  PeerCopies(
      Supplier<MembershipView> membership,
      OllamaPeers peers,
      SharedTransfers transfers,
      EventLoops loops) {
    this.membership = membership;
    this.peers = peers;
    this.transfers = transfers;
    this.loops = loops;
  }

  /** Returns the usable peers that have a model, the nearest one first. */
  List<Holder> holders(String model) {
    MembershipView view = membership.get();
    Comparator<Member> nearest = transfers.peers().nearestFirst();
    return Holder.of(model, view).stream()
        .filter(holder -> holder.member().status().usable() && !holder.id().equals(view.self()))
        .sorted(Comparator.comparing(Holder::member, nearest))
        .toList();
  }

  /**
   * Orders holders: those with the wanted runner first, and among them those with the newest
   * weights.
   */
  static List<Holder> bestFirst(List<Holder> holders, boolean wantsMlx) {
    Comparator<Holder> byRunner =
        Comparator.comparing(holder -> holder.origin().isMlx() != wantsMlx);
    Weights newest =
        Collections.min(
                holders, byRunner.thenComparingLong(holder -> -holder.origin().createdSeconds()))
            .origin()
            .weights();
    return holders.stream()
        .sorted(
            byRunner.thenComparing(holder -> !Objects.equals(holder.origin().weights(), newest)))
        .toList();
  }

  /** Gets the manifest from the best of some holders, if the target can receive a copy. Blocks. */
  Source find(List<Holder> holders, OllamaApi target) throws ModelException, InterruptedException {
    Source source =
        askInTurn(bestFirst(holders, prefersMlx(target)).stream().limit(MAX_ASKED).toList());
    ModelCopy.requireNamesWithPorts(target);
    return source;
  }

  /** Returns whether an Ollama would take the MLX form of a tag that has several. Blocks. */
  static boolean prefersMlx(OllamaApi target) throws ModelException, InterruptedException {
    return APPLE_SILICON && !OllamaApi.isBefore(40, OllamaApi.await(target.version()));
  }

  private Source askInTurn(List<Holder> asked) throws ModelException, InterruptedException {
    List<ModelException> failures = new ArrayList<>();
    for (Holder holder : asked) {
      try {
        return ask(holder);
      } catch (ModelException e) {
        failures.add(e);
      }
    }
    throw new ModelException(
        failures.get(0).code(),
        failures.stream().map(ModelException::getMessage).collect(Collectors.joining(". ")));
  }

  private Source ask(Holder holder) throws ModelException, InterruptedException {
    GetOllamaManifestResponse response = OllamaApi.await(peers.manifest(holder));
    OllamaManifest manifest = OllamaManifest.parse(response.getManifest());
    if (!manifest.is(holder.origin().weights())) {
      throw new ModelException(
          ModelException.Code.UNAVAILABLE,
          "%s has just got other weights for '%s'; try again"
              .formatted(holder.name(), holder.model()));
    }
    if (!transfers.peers().isWithinCap(holder.member(), manifest.totalBytes())) {
      throw new ModelException(
          ModelException.Code.FORBIDDEN,
          "the monthly cap of the link to %s does not allow %d bytes"
              .formatted(holder.name(), manifest.totalBytes()));
    }
    return new Source(holder.model(), OllamaName.parse(response.getOwnName()), manifest);
  }

  /** Copies a model into an Ollama, after the copies that came before. Blocks. */
  void copy(
      Source source, OllamaApi target, Consumer<LoadProgress> progress, ModelCopy.LastStep last)
      throws ModelException, InterruptedException {
    turn.lockInterruptibly();
    try {
      LayerReader reader = new LayerReader(new ReaderPorts(source), transfers.cap());
      new ModelCopy(target, source.manifest(), reader, loops, progress).run(last);
    } finally {
      turn.unlock();
    }
  }

  private final class ReaderPorts implements LayerReader.Ports {
    private final Source source;

    ReaderPorts(Source source) {
      this.source = source;
    }

    @Override
    public List<Holder> holders() {
      return PeerCopies.this.holders(source.model()).stream()
          .filter(holder -> source.manifest().is(holder.origin().weights()))
          .filter(holder -> transfers.peers().isWithinCap(holder.member(), 1))
          .toList();
    }

    @Override
    public CompletableFuture<ByteString> range(
        Holder holder, String digest, long offset, int length) {
      CompletableFuture<ByteString> call = peers.range(holder, digest, offset, length);
      var _ = call.thenAccept(data -> transfers.counters().addFetched(data.size()));
      return call;
    }

    @Override
    public long nanos() {
      return loops.runtime().nanos();
    }

    @Override
    public void pause(long nanos) throws InterruptedException {
      TimeUnit.NANOSECONDS.sleep(nanos);
    }
  }
}
