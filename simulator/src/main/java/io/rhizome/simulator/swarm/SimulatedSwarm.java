// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.simulator.EventQueue;
import io.rhizome.simulator.VirtualTime;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.PartialFile;
import io.rhizome.store.swarm.Arrival;
import io.rhizome.store.swarm.Audience;
import io.rhizome.store.swarm.Download;
import io.rhizome.store.swarm.DownloadConfig;
import io.rhizome.store.swarm.DownloadStep;
import io.rhizome.store.swarm.DownloadStep.Ask;
import io.rhizome.store.swarm.DownloadStep.Tell;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import io.rhizome.store.swarm.RateCap;
import io.rhizome.store.swarm.SwarmPeer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Nodes that copy one file with {@link Download} and {@link Audience}, in virtual time. Each site's
 * uplink has a rate, a delay and an unlimited queue in each direction; a LAN has only a delay.
 */
final class SimulatedSwarm {
  static final long SECOND = 1_000_000_000L;
  private static final long LAN_NANOS = 500_000;
  private static final long DETECTION_NANOS = 5 * SECOND;
  private static final int HEADER_BYTES = 200;

  final VirtualTime time = new VirtualTime();
  final EventQueue events = new EventQueue(time);
  final ChunkIndex index;
  final List<String> trace = new ArrayList<>();
  private final SortedMap<NodeId, Node> nodes = new TreeMap<>();
  private final Random random;

  /** One direction of an uplink. */
  static final class Lane {
    final List<Long> waitsNanos = new ArrayList<>();
    long payloadBytes;
    private long freeAt;

    /** The time in the queue that 95% of the messages did not exceed. */
    long p95WaitNanos() {
      return waitsNanos.stream().sorted().toList().get(waitsNanos.size() * 95 / 100);
    }
  }

  /** A site with its uplink. */
  static final class Site {
    final String name;
    final long bytesPerSecond;
    final long delayNanos;
    final Lane out = new Lane();
    final Lane in = new Lane();
    double price;
    boolean cut;

    Site(String name, long bitsPerSecond, long delayMillis) {
      this.name = name;
      this.bytesPerSecond = bitsPerSecond / 8;
      this.delayNanos = delayMillis * 1_000_000;
    }

    long nanosFor(long bytes) {
      return bytes * SECOND / bytesPerSecond;
    }
  }

  /** How a node answers its peers. */
  enum Conduct {
    HONEST,
    SENDS_WRONG_BYTES,
    SILENT,
    /** Claims to fetch all chunks and to make progress. */
    CLAIMS_TO_FETCH,
    /** Sends a few bytes of each answer every second, and never the last. */
    TRICKLES,
    RELEASE_0_2
  }

  SimulatedSwarm(long seed, int chunks) {
    random = new Random(seed);
    List<Chunk> all = new ArrayList<>();
    for (long offset = 0; all.size() < chunks; ) {
      int length = (1 << 20) + random.nextInt(128 << 10);
      all.add(new Chunk(offset, length, Digest.sha256(new byte[] {(byte) all.size()})));
      offset += length;
    }
    index = new ChunkIndex(all);
  }

  /** Adds a node without the file. */
  Node node(Site site) {
    byte[] id = new byte[NodeId.BYTES];
    random.nextBytes(id);
    Node node = new Node(NodeId.of(id), site);
    nodes.put(node.id, node);
    return node;
  }

  /** Adds a node that advertises the file. */
  Node holder(Site site) {
    Node node = node(site);
    node.have.set(0, index.chunks().size());
    node.complete = true;
    return node;
  }

  /** Runs until a condition holds, for at most an hour. */
  void runUntil(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      require(time.nowNanos() < 3_600 * SECOND, "the condition holds within an hour");
      events.runUntil(time.nowNanos() + SECOND / 50);
    }
  }

  /** Runs until no living node fetches, and returns the time in seconds. */
  double finish() {
    runUntil(() -> nodes.values().stream().allMatch(node -> node.download == null));
    return (double) time.nowNanos() / SECOND;
  }

  double copies(Lane lane) {
    return (double) lane.payloadBytes / index.bytes();
  }

  /** Delivers a message, unless a link or its receiver is down. Both uplinks send at once. */
  private void send(Node from, Node to, int payloadBytes, Runnable arrive) {
    Runnable ifAlive = () -> to.process(arrive);
    long now = time.nowNanos();
    if (from.site.equals(to.site)) {
      events.at(now + LAN_NANOS + payloadBytes * 8L, ifAlive);
    } else if (!from.site.cut && !to.site.cut) {
      long delay = from.site.delayNanos + to.site.delayNanos;
      long begins = Math.max(now, from.site.out.freeAt);
      long ends = occupy(from.site, from.site.out, payloadBytes);
      events.at(
          begins + delay,
          () ->
              events.at(
                  Math.max(ends + delay, occupy(to.site, to.site.in, payloadBytes)), ifAlive));
    }
  }

  private long occupy(Site site, Lane lane, int payloadBytes) {
    long begins = Math.max(time.nowNanos(), lane.freeAt);
    lane.waitsNanos.add(begins - time.nowNanos());
    lane.payloadBytes += payloadBytes;
    // A message without payload may carry two bitmaps.
    int bytes = payloadBytes == 0 ? index.chunks().size() / 4 : payloadBytes;
    lane.freeAt = begins + site.nanosFor(bytes + HEADER_BYTES);
    return lane.freeAt;
  }

  private static void require(boolean holds, String invariant) {
    if (!holds) {
      throw new IllegalStateException("violated: " + invariant);
    }
  }

  private static void runIf(boolean condition, Runnable action) {
    if (condition) {
      action.run();
    }
  }

  /** A node, with the driver of its download. */
  final class Node {
    final NodeId id;
    final Site site;
    final BitSet have = new BitSet();
    Conduct conduct = Conduct.HONEST;
    long maxRate;

    /** The mean time that a message takes on a busy processor. */
    long nanosPerMessage;

    boolean complete;
    long completedAt;
    String failure = "";
    long receivedBytes;
    long servedBytes;
    private final BitSet wrong = new BitSet();
    private final SortedSet<Long> open = new TreeSet<>();
    private Audience audience;
    private @Nullable Download download;
    private boolean alive = true;
    private long diedAt;
    private long freeAt;
    private long messageArrivedAt;
    private long tickAt;

    private Node(NodeId id, Site site) {
      this.id = id;
      this.site = site;
      this.audience = new Audience(site.name, new Random(random.nextLong()));
    }

    /** Starts or restarts the download. Only whole chunks survive a restart. */
    Node fetch() {
      alive = true;
      open.clear();
      Download started =
          new Download(
              id,
              site.name,
              index,
              new PartialFile.Contents(have),
              DownloadConfig.DEFAULT,
              new RateCap(maxRate, time.nowNanos()),
              new Random(random.nextLong()),
              time.nowNanos());
      download = started;
      tickAt = Long.MAX_VALUE;
      events.at(time.nowNanos(), () -> listPeers(started));
      return this;
    }

    /** Handles a message once the processor is free for it. */
    private void process(Runnable message) {
      long arrivedAt = time.nowNanos();
      freeAt = Math.max(freeAt, arrivedAt) + random.nextLong(2 * nanosPerMessage + 1);
      events.at(
          freeAt,
          () -> {
            messageArrivedAt = arrivedAt;
            runIf(alive, message);
          });
    }

    void kill() {
      alive = false;
      diedAt = time.nowNanos();
      download = null;
      audience = new Audience(site.name, new Random(random.nextLong()));
    }

    private void listPeers(Download of) {
      if (of.equals(download)) {
        List<SwarmPeer> peers =
            nodes.values().stream()
                .filter(other -> !other.equals(this) && (other.complete || other.site.equals(site)))
                .filter(other -> other.alive || time.nowNanos() - other.diedAt < DETECTION_NANOS)
                .map(this::describe)
                .toList();
        apply(of, now -> of.onPeers(now, peers));
        events.at(time.nowNanos() + SECOND, () -> listPeers(of));
      }
    }

    private SwarmPeer describe(Node other) {
      double price = other.site.equals(site) ? 0 : Math.max(site.price, other.site.price);
      return new SwarmPeer(other.id, other.site.name, price, other.complete);
    }

    private void apply(Download of, Function<Long, List<DownloadStep>> event) {
      if (!of.equals(download)) {
        return;
      }
      List<DownloadStep> steps = new ArrayList<>(event.apply(time.nowNanos()));
      for (int i = 0; i < steps.size(); i++) {
        steps.addAll(execute(of, steps.get(i)));
      }
      long wake = Math.max(time.nowNanos() + 1, of.nextDeadlineNanos());
      if (wake < tickAt) {
        tickAt = wake;
        events.at(wake, () -> runIf(tickAt == wake, () -> tick(of)));
      }
    }

    private void tick(Download of) {
      tickAt = Long.MAX_VALUE;
      apply(of, of::onTick);
    }

    private List<DownloadStep> execute(Download of, DownloadStep step) {
      if (step instanceof DownloadStep.Call call) {
        open.add(call.number());
        Node peer = Objects.requireNonNull(nodes.get(call.peer()));
        if (call instanceof Ask ask) {
          require(!have.get(ask.chunk()), "a node asks only for missing chunks");
          send(this, peer, 0, () -> peer.serve(this, of, ask));
        } else {
          send(this, peer, 0, () -> peer.answer(this, of, (Tell) call));
        }
      } else if (step instanceof DownloadStep.Cancel cancel) {
        open.remove(cancel.call().number());
      } else if (step instanceof DownloadStep.Verify verify) {
        int chunk = verify.chunk();
        trace.add(time.nowNanos() + " " + id.shortName() + " " + chunk);
        have.set(chunk, !wrong.get(chunk));
        wrong.clear(chunk);
        return of.onVerified(time.nowNanos(), chunk, have.get(chunk));
      } else if (step instanceof DownloadStep.Failed failed) {
        failure = failed.why();
        download = null;
      } else if (step instanceof DownloadStep.Complete) {
        require(have.cardinality() == index.chunks().size(), "a complete node has all chunks");
        complete = true;
        completedAt = time.nowNanos();
        download = null;
      }
      return List.of();
    }

    private void answer(Node asker, Download of, Tell tell) {
      Offer offer = offer(describe(asker), tell);
      List<SwarmPeer> others =
          offer.others().stream()
              .map(other -> asker.describe(Objects.requireNonNull(nodes.get(other.id()))))
              .toList();
      Offer seen = new Offer(offer.kind(), offer.holdings(), offer.exported(), others);
      send(this, asker, 0, () -> asker.apply(of, now -> of.onOffer(now, tell, seen)));
    }

    private Offer offer(SwarmPeer asker, Tell tell) {
      Download own = download;
      if (conduct == Conduct.RELEASE_0_2) {
        return Offer.of(Offer.Kind.WHOLE_CHUNKS);
      } else if (conduct == Conduct.CLAIMS_TO_FETCH) {
        BitSet all = new BitSet();
        all.set(0, index.chunks().size());
        return audience.answerFetching(
            time.nowNanos(), asker, new Holdings(have, all, time.nowNanos()));
      } else if (complete) {
        return audience.answerComplete(time.nowNanos(), asker, tell.insists());
      } else if (own == null) {
        return Offer.of(Offer.Kind.IDLE).withStored(have);
      }
      apply(own, now -> own.onHoldings(now, asker, tell.holdings()));
      return audience.answerFetching(time.nowNanos(), asker, own.holdings());
    }

    private void serve(Node asker, Download of, Ask ask) {
      require(have.get(ask.chunk()), "a node is asked only for chunks that it has");
      if (conduct == Conduct.RELEASE_0_2) {
        require(
            ask.length() == index.chunks().get(ask.chunk()).length(),
            "release 0.2 is asked only for whole chunks");
      }
      if (conduct == Conduct.SILENT) {
        return;
      }
      if (conduct == Conduct.TRICKLES) {
        asker.trickle(of, ask);
        return;
      }
      if (ask.offset() == 0) {
        audience.onSending(describe(asker), ask.chunk());
      }
      servedBytes += ask.length();
      long answeredAt = conduct == Conduct.RELEASE_0_2 ? 0 : time.nowNanos();
      send(this, asker, ask.length(), () -> asker.receive(this, of, ask, answeredAt));
    }

    private void trickle(Download of, Ask ask) {
      if (of.equals(download) && open.contains(ask.number())) {
        of.onProgress(time.nowNanos(), ask);
        events.at(time.nowNanos() + SECOND, () -> trickle(of, ask));
      }
    }

    private void receive(Node sender, Download of, Ask ask, long answeredAt) {
      receivedBytes += ask.length();
      if (of.equals(download) && open.remove(ask.number())) {
        if (sender.conduct == Conduct.SENDS_WRONG_BYTES) {
          wrong.set(ask.chunk());
        }
        apply(of, now -> of.onRange(now, ask, new Arrival(messageArrivedAt, answeredAt, false)));
      }
    }
  }
}
