// SPDX-License-Identifier: Apache-2.0
package io.rhizome.simulator.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.scheduler.time.EventQueue;
import io.rhizome.scheduler.time.VirtualTime;
import io.rhizome.store.ChunkIndex;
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
import java.util.Random;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simulated node's copy of one file. Drives its {@link Download} and its {@link Audience}. */
public final class SwarmMember {
  private static final long SECOND = 1_000_000_000L;

  private final Swarm swarm;
  private final VirtualTime time;
  private final EventQueue events;
  private final ChunkIndex index;
  private final Random random;
  public final NodeId id;
  public final String site;
  public final BitSet have = new BitSet();
  public Conduct conduct = Conduct.HONEST;
  public long maxRate;

  /** The mean time that a message takes on a busy processor. */
  public long nanosPerMessage;

  public boolean complete;
  public long completedAt;
  public String failure = "";
  public long receivedBytes;
  public long servedBytes;
  private final BitSet wrong = new BitSet();
  private final SortedSet<Long> open = new TreeSet<>();
  private Audience audience;
  private @Nullable Download download;
  private boolean alive = true;
  private long diedAt;
  private long freeAt;
  private long messageArrivedAt;
  private long tickAt;

  /** The behaviour of a node towards its peers. */
  public enum Conduct {
    HONEST,
    SENDS_WRONG_BYTES,
    SILENT,
    /** Claims to fetch all chunks and to make progress. */
    CLAIMS_TO_FETCH,
    /** Like {@link #CLAIMS_TO_FETCH}, but gives up its claim to one more chunk every 25 s. */
    RENEWS_CLAIMS,
    /** Answers nothing, while gossip still lists it. */
    FROZEN,
    /** Fetches, but loses whatever arrives, and begins again. */
    DISK_FULL,
    /** Gets no answer from other sites. */
    CUT_OFF,
    /** Sends a few bytes of each answer every second, and never the last. */
    TRICKLES
  }

  /** The nodes and links around a member. */
  public interface Swarm {
    /** Returns the member with an id that {@link #peers} or an offer has named. */
    SwarmMember member(NodeId id);

    /** Returns the holders that a member knows of, and the other nodes of its site. */
    List<SwarmMember> peers(SwarmMember of);

    /** Returns the price of a gigabyte between the sites of two members. */
    double price(SwarmMember one, SwarmMember other);

    /** Returns the relays on the way from a member to a node. */
    default List<NodeId> relays(SwarmMember from, NodeId to) {
      return List.of();
    }

    /** Delivers a message later, or never. One without payload has only bitmaps. */
    void send(SwarmMember from, SwarmMember to, int payloadBytes, Runnable arrive);

    /** Called when a member has checked a chunk. */
    default void onVerified(SwarmMember member, int chunk) {}

    /** Called when a download ends, with its error or with null. */
    default void onEnded(SwarmMember member, @Nullable String error) {}
  }

  /** Creates a member without the file. */
  public SwarmMember(
      Swarm swarm,
      VirtualTime time,
      EventQueue events,
      ChunkIndex index,
      Random random,
      NodeId id,
      String site) {
    this.swarm = swarm;
    this.time = time;
    this.events = events;
    this.index = index;
    this.random = random;
    this.id = id;
    this.site = site;
    this.audience = new Audience(site, new Random(random.nextLong()));
  }

  /** Returns the id of the node. */
  public NodeId id() {
    return id;
  }

  /** Gives this member the whole file. */
  public SwarmMember hold() {
    have.set(0, index.chunks().size());
    complete = true;
    return this;
  }

  public boolean isFetching() {
    return download != null;
  }

  /** Returns true if the node has been dead for at least this long. */
  public boolean isDeadFor(long nanos) {
    return !alive && time.nowNanos() - diedAt >= nanos;
  }

  /** Starts or restarts the download. Only whole chunks survive a restart. */
  public SwarmMember fetch() {
    alive = true;
    open.clear();
    Download started =
        new Download(
            id,
            site,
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

  private void send(SwarmMember to, int payloadBytes, Runnable arrive) {
    if (conduct != Conduct.FROZEN && (conduct != Conduct.CUT_OFF || to.site.equals(site))) {
      swarm.send(this, to, payloadBytes, () -> to.process(arrive));
    }
  }

  /** Lets a killed member answer its peers again. */
  public void restart() {
    alive = true;
  }

  /** Ends the download, and stops answering. */
  public void kill() {
    alive = false;
    diedAt = time.nowNanos();
    download = null;
    audience = new Audience(site, new Random(random.nextLong()));
  }

  private void listPeers(Download of) {
    if (of.equals(download)) {
      List<SwarmPeer> peers =
          swarm.peers(this).stream()
              .flatMap(this::withRelays)
              .distinct()
              .map(this::describe)
              .toList();
      apply(of, now -> of.onPeers(now, peers));
      events.at(time.nowNanos() + SECOND, () -> listPeers(of));
    }
  }

  private Stream<SwarmMember> withRelays(SwarmMember peer) {
    return Stream.concat(swarm.relays(this, peer.id).stream().map(swarm::member), Stream.of(peer));
  }

  private SwarmPeer describe(SwarmMember other) {
    double price = other.site.equals(site) ? 0 : swarm.price(this, other);
    return new SwarmPeer(other.id, other.site, price, other.complete, swarm.relays(this, other.id));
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
      SwarmMember peer = swarm.member(call.peer());
      if (call instanceof Ask ask) {
        require(!have.get(ask.chunk()), "a node asks only for missing chunks");
        send(peer, 0, () -> peer.serve(this, of, ask));
      } else {
        send(peer, 0, () -> peer.answer(this, of, (Tell) call));
      }
    } else if (step instanceof DownloadStep.Cancel cancel) {
      open.remove(cancel.call().number());
    } else if (step instanceof DownloadStep.Verify verify) {
      int chunk = verify.chunk();
      swarm.onVerified(this, chunk);
      have.set(chunk, !wrong.get(chunk));
      wrong.clear(chunk);
      return of.onVerified(time.nowNanos(), chunk, have.get(chunk));
    } else if (step instanceof DownloadStep.Failed failed) {
      failure = failed.why();
      download = null;
      swarm.onEnded(this, failure);
    } else if (step instanceof DownloadStep.Complete) {
      require(have.cardinality() == index.chunks().size(), "a complete node has all chunks");
      complete = true;
      completedAt = time.nowNanos();
      download = null;
      swarm.onEnded(this, null);
    }
    return List.of();
  }

  private void answer(SwarmMember asker, Download of, Tell tell) {
    Offer offer = offer(describe(asker), tell);
    List<SwarmPeer> others =
        offer.others().stream().map(other -> asker.describe(swarm.member(other.id()))).toList();
    Offer seen = new Offer(offer.kind(), offer.holdings(), offer.exported(), others);
    send(asker, 0, () -> asker.apply(of, now -> of.onOffer(now, tell, seen)));
  }

  private Offer offer(SwarmPeer asker, Tell tell) {
    Download own = download;
    if (conduct == Conduct.CLAIMS_TO_FETCH || conduct == Conduct.RENEWS_CLAIMS) {
      BitSet all = new BitSet();
      all.set(0, index.chunks().size());
      all.clear(0, conduct == Conduct.RENEWS_CLAIMS ? (int) (time.nowNanos() / (25 * SECOND)) : 0);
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

  private void serve(SwarmMember asker, Download of, Ask ask) {
    require(have.get(ask.chunk()), "a node is asked only for chunks that it has");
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
    long answeredAt = time.nowNanos();
    send(asker, ask.length(), () -> asker.receive(this, of, ask, answeredAt));
  }

  private void trickle(Download of, Ask ask) {
    if (of.equals(download) && open.contains(ask.number())) {
      of.onProgress(time.nowNanos(), ask);
      events.at(time.nowNanos() + SECOND, () -> trickle(of, ask));
    }
  }

  private void receive(SwarmMember sender, Download of, Ask ask, long answeredAt) {
    receivedBytes += ask.length();
    if (of.equals(download) && conduct == Conduct.DISK_FULL) {
      fetch();
    } else if (of.equals(download) && open.remove(ask.number())) {
      if (sender.conduct == Conduct.SENDS_WRONG_BYTES) {
        wrong.set(ask.chunk());
      }
      apply(of, now -> of.onRange(now, ask, new Arrival(messageArrivedAt, answeredAt, false)));
    }
  }

  public static void require(boolean holds, String invariant) {
    if (!holds) {
      throw new IllegalStateException("violated: " + invariant);
    }
  }

  private static void runIf(boolean condition, Runnable action) {
    if (condition) {
      action.run();
    }
  }
}
