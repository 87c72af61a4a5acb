// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.gossip.NodeId;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Chunker;
import io.rhizome.store.PartialFile;
import io.rhizome.store.swarm.DownloadStep.Ask;
import io.rhizome.store.swarm.DownloadStep.Call;
import io.rhizome.store.swarm.DownloadStep.Tell;
import io.rhizome.store.swarm.Neighbour.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Fetches one file from a swarm of holders and other fetching nodes.
 *
 * <pre>
 * chunk      on                                   becomes
 * missing    a path has room, and a peer has it   requested  (Ask, range by range)
 * requested  its last range arrives               written    (Verify)
 * requested  its peer fails, stalls or leaves     missing    the ranges that arrived are kept
 * written    the digest matches                   present    (Tell; Complete after the last)
 * written    the digest does not match            missing    (Banned, if one peer sent it all)
 * </pre>
 *
 * <p>{@link Neighbourhood} decides whom to talk to, {@link ChunkChoice} what to request, and a
 * {@link DelayWindow} for each path how much. Near the end, a faster path takes over the rest of a
 * slower one's chunk, so no byte is requested twice. Inference has priority: while requests are
 * queued on this node or on a peer, about one chunk is in flight from there. {@link OverduePeers}
 * limits how long a peer's claims can hold the download up.
 *
 * <p>The download fails at once if every peer has refused or sent wrong bytes. If peers are only
 * out of reach, it fails after {@link DownloadConfig#patienceNanos} without progress.
 *
 * <p>Each event method returns the steps to execute in order. Results of closed calls are ignored.
 * No steps follow {@link DownloadStep.Complete} or {@link DownloadStep.Failed}. Call {@link
 * #onTick} at {@link #nextDeadlineNanos}. Not thread-safe.
 */
public final class Download {
  private static final long TICK_NANOS = 100_000_000L;

  private static final int MAX_PEER_ASKS = 64;

  /** A peer that others can replace has stalled after so many of its usual answer times. */
  private static final int STALL_LATENCIES = 8;

  private final NodeId self;
  private final ChunkIndex index;
  private final DownloadConfig config;
  private final RateCap cap;
  private final Neighbourhood peers;
  private final ChunkChoice choice;
  private final OverduePeers overdue;
  private final BitSet present;
  private final BitSet missing = new BitSet();
  private final SortedMap<Integer, ChunkAssembly> begun = new TreeMap<>();
  private final SortedMap<Long, OpenAsk> asks = new TreeMap<>();
  private final List<DownloadStep> steps = new ArrayList<>();
  private String lastFailure = "no known peer has the file";
  private long presentBytes;
  private long progress;

  /** The bytes that are requested, or whose chunk awaits {@link #onVerified}. */
  private long bytesInFlight;

  private long progressAt;

  /** Counts the changes of this node's holdings that peers should hear of. */
  private long change = 1;

  /** True if a peer has left that may return with the missing chunks. */
  private boolean awaitsReturn;

  /** How far beyond the first missing chunk this node may ask; 0 for any distance. */
  private int maxLeadChunks;

  private boolean requestsWait;
  private long nextNumber;
  private long wakeNanos;
  private boolean ended;

  private record OpenAsk(
      Ask ask, Neighbour peer, ChunkAssembly assembly, DelayWindow.Flight flight) {}

  /**
   * Creates a download, which starts with the first {@link #onPeers}.
   *
   * @param site this node's site; empty if it has none
   * @param onDisk what an earlier download or other files have supplied
   * @param cap may be shared with other downloads
   */
  public Download(
      NodeId self,
      String site,
      ChunkIndex index,
      PartialFile.Contents onDisk,
      DownloadConfig config,
      RateCap cap,
      RandomGenerator random,
      long nowNanos) {
    this.self = self;
    this.index = index;
    this.config = config;
    this.cap = cap;
    this.peers = new Neighbourhood(site, index.chunks().size(), config);
    this.choice =
        new ChunkChoice(
            new SwarmPeer(self, site, 0, false),
            index,
            peers,
            config.stallNanos(),
            random,
            nowNanos);
    this.overdue = new OverduePeers(index, peers, config.stallNanos(), nowNanos);
    this.present = (BitSet) onDisk.chunks().clone();
    this.presentBytes = present.stream().mapToLong(this::length).sum();
    missing.set(0, index.chunks().size());
    missing.andNot(present);
    this.progressAt = nowNanos;
    this.wakeNanos = nowNanos;
    onDisk
        .begunBytes()
        .forEach(
            (chunk, bytes) -> begun.put(chunk, new ChunkAssembly(chunk, length(chunk), bytes)));
  }

  /** The latest time for the next {@link #onTick}. */
  public long nextDeadlineNanos() {
    return wakeNanos;
  }

  /** The number of peers with open requests for ranges. */
  public int peersAsked() {
    return (int) peers.all().stream().filter(peer -> peer.openAsks > 0).count();
  }

  /** The bytes that a restarted download would not fetch again. */
  public long bytesHere() {
    return presentBytes + begun.values().stream().mapToLong(ChunkAssembly::leadingBytes).sum();
  }

  /** Returns the chunks that this node has and fetches now. */
  public Holdings holdings() {
    BitSet fetching = new BitSet();
    for (ChunkAssembly assembly : begun.values()) {
      fetching.set(assembly.chunk, assembly.hasAsked() || assembly.isWritten());
    }
    for (Neighbour peer : peers.all()) {
      if (peer.path.turn != null) {
        fetching.set(peer.path.turn.assembly().chunk);
      }
    }
    return new Holdings((BitSet) present.clone(), fetching, progress);
  }

  /**
   * Suits the download to a driver that passes the bytes on in order, and keeps none. Requests stay
   * within so many chunks from the first missing one. A stream cannot begin anew, so the download
   * also waits for holders that are away at its start.
   */
  public void streamInOrder(int maxLeadChunks) {
    this.maxLeadChunks = maxLeadChunks;
  }

  /** Sets whether inference requests are queued on this node. */
  public void requestsWait(boolean wait) {
    requestsWait = wait;
  }

  /**
   * Sets the usable holders, nearest first, their relays, and the other usable nodes of this site.
   */
  public List<DownloadStep> onPeers(long nowNanos, Collection<SwarmPeer> members) {
    awaitsReturn |= maxLeadChunks > 0 && members.isEmpty();
    for (Neighbour gone : peers.list(nowNanos, members)) {
      if (gone.peer.holder() || gone.state == State.FETCHING) {
        lastFailure = gone.id().shortName() + " left";
        awaitsReturn = true;
      }
      drop(gone);
    }
    return onTick(nowNanos);
  }

  /** Handles the holdings of a peer that called this node. {@link Audience} answers the call. */
  public List<DownloadStep> onHoldings(long nowNanos, SwarmPeer sender, Holdings holdings) {
    Neighbour peer = peers.get(sender.id());
    boolean known = peer != null && peer.state == State.FETCHING;
    peers.onHoldings(nowNanos, sender, holdings);
    return peer != null && known ? advance(nowNanos, peer) : onTick(nowNanos);
  }

  /** Handles a peer's answer to this node's holdings. */
  public List<DownloadStep> onOffer(long nowNanos, Tell tell, Offer offer) {
    Neighbour peer = peers.get(tell.peer());
    if (!close(tell) || peer == null) {
      return List.of();
    }
    peer.path.window.onRoundTrip(nowNanos, nowNanos - peer.toldAt);
    List<SwarmPeer> others = offer.others().stream().filter(p -> !p.id().equals(self)).toList();
    State before = peer.state;
    peers.onOffer(
        nowNanos, peer, new Offer(offer.kind(), offer.holdings(), offer.exported(), others));
    return peer.state == before ? advance(nowNanos, peer) : onTick(nowNanos);
  }

  /** Records that a part of an answer has arrived, so its peer has not stalled. */
  public void onProgress(long nowNanos, Ask ask) {
    OpenAsk open = asks.get(ask.number());
    if (open != null) {
      open.peer().heardAt = nowNanos;
      progress++;
      progressAt = nowNanos;
    }
  }

  /** Handles a range that has been written. */
  public List<DownloadStep> onRange(long nowNanos, Ask ask, Arrival arrival) {
    onProgress(nowNanos, ask);
    OpenAsk open = close(ask);
    if (open == null) {
      return List.of();
    }
    Neighbour peer = open.peer();
    long waited = nowNanos - arrival.arrivedAt();
    peer.path.window.onAnswer(
        nowNanos, open.flight(), waited + peer.requestDelay(open.flight().sentAt(), arrival));
    peer.failures = 0;
    peer.requestsWait = arrival.requestsWait();
    open.assembly().onArrived(ask);
    if (open.assembly().isWritten()) {
      bytesInFlight += length(ask.chunk());
      steps.add(new DownloadStep.Verify(ask.chunk()));
    }
    // Most ranges only make room for the next one of their chunk.
    return fill(nowNanos, peer.path) ? takeSteps() : advance(nowNanos, peer);
  }

  /** Handles the result of a {@link DownloadStep.Verify}. */
  public List<DownloadStep> onVerified(long nowNanos, int chunk, boolean matches) {
    ChunkAssembly assembly = begun.get(chunk);
    if (assembly == null || ended) {
      return List.of();
    }
    change++;
    bytesInFlight -= length(chunk);
    if (matches) {
      Neighbour sender = peers.get(assembly.lastSender());
      if (sender != null) {
        sender.refusals = 0;
        sender.overdue = false;
      }
      overdue.onChunk(nowNanos, length(chunk));
      begun.remove(chunk);
      present.set(chunk);
      missing.clear(chunk);
      presentBytes += length(chunk);
      return onTick(nowNanos);
    }
    NodeId culprit = assembly.onWrongBytes();
    if (culprit != null) {
      lastFailure = culprit.shortName() + " sent wrong bytes";
      steps.add(new DownloadStep.Banned(culprit, chunk));
      ban(culprit);
    }
    return onTick(nowNanos);
  }

  /**
   * Handles a failed call.
   *
   * @param refused true if the peer answered with an error, and false if it was not reached
   */
  public List<DownloadStep> onFailure(long nowNanos, Call call, String why, boolean refused) {
    Neighbour peer = peers.get(call.peer());
    boolean open = call instanceof Tell tell ? close(tell) : asks.containsKey(call.number());
    if (!open || peer == null) {
      return List.of();
    }
    lastFailure = peer.id().shortName() + ": " + why;
    if (call instanceof Ask ask) {
      penalise(nowNanos, peer);
      if (refused && peer.state != State.COMPLETE) {
        peer.have.clear(ask.chunk());
      }
    } else {
      peers.onNoOffer(peer);
    }
    if (refused && ++peer.refusals >= config.maxRefusals()) {
      ban(peer.id());
    }
    return onTick(nowNanos);
  }

  /** Cancels stalled calls and issues new ones. */
  public List<DownloadStep> onTick(long nowNanos) {
    if (ended) {
      return List.of();
    }
    if (missing.isEmpty()) {
      complete();
      return takeSteps();
    }
    cancelStalled(nowNanos);
    long idleNanos = nowNanos - lastProgress();
    peers.engage(idleNanos >= config.stallNanos(), overdue.hasWaitedLong(nowNanos));
    peers.replaceByRelays(nowNanos);
    if (idleNanos >= config.patienceNanos() || isHopeless()) {
      cancelAll();
      end(new DownloadStep.Failed(lastFailure));
    } else {
      wakeNanos = nowNanos + TICK_NANOS;
      request(nowNanos, peers.all());
      tell(nowNanos, peers.all());
    }
    return takeSteps();
  }

  /** Does what news from one peer makes possible. That is much less work than a tick. */
  private List<DownloadStep> advance(long nowNanos, Neighbour peer) {
    if (ended) {
      return List.of();
    }
    long before = change;
    request(nowNanos, peer.path.peers);
    tell(nowNanos, change == before ? List.of(peer) : peers.all());
    return takeSteps();
  }

  /**
   * The last progress of this node, its site or its relays, whose chunks this node may be waiting
   * for.
   */
  private long lastProgress() {
    for (Neighbour peer : peers.all()) {
      boolean awaited =
          (peer.onWay ? !peer.hasFailed() : peer.inSite && peer.isReliable())
              && peer.fetching.intersects(missing);
      if (awaited && peer.progress > 0 && peer.advancedAt - progressAt > 0) {
        progressAt = peer.advancedAt;
      }
    }
    return progressAt;
  }

  private boolean isHopeless() {
    return !awaitsReturn
        && begun.values().stream().noneMatch(ChunkAssembly::isWritten)
        && peers.all().stream()
            .allMatch(peer -> peer.state == State.IDLE && !peer.have.intersects(missing));
  }

  private void request(long nowNanos, Collection<Neighbour> from) {
    List<Neighbour> serving = new ArrayList<>();
    for (Neighbour peer : from) {
      SwarmPath.Turn turn = peer.path.turn;
      if (turn != null
          && turn.peer().equals(peer)
          && (!peer.serves()
              || (!peer.inSite && choice.isLeftToSite(nowNanos, turn.assembly().chunk)))) {
        peer.path.turn = null;
      }
      if (peer.serves() && nowNanos - peer.restUntil >= 0 && peer.have.intersects(missing)) {
        serving.add(peer);
      }
    }
    // A path that has not been measured gets its chance before the fastest. Overdue peers come
    // last, or they would pass a chunk among themselves.
    serving.sort(
        Comparator.comparing((Neighbour peer) -> peer.overdue)
            .thenComparingLong(peer -> peer.path.window.nanosFor(Chunker.MAX_BYTES)));
    boolean began = true;
    while (began) {
      began = false;
      for (Neighbour peer : serving) {
        if (!fill(nowNanos, peer.path) && hasRoom(nowNanos, peer) && beginTurn(nowNanos, peer)) {
          began = true;
          fill(nowNanos, peer.path);
        }
      }
    }
  }

  /** Requests ranges of a path's chunk while there is room. False if the path needs a chunk. */
  private boolean fill(long nowNanos, SwarmPath path) {
    SwarmPath.Turn turn = path.turn;
    if (turn == null) {
      return false;
    }
    Neighbour peer = turn.peer();
    while (turn.assembly().hasUnasked() && hasRoom(nowNanos, peer)) {
      Map.Entry<Integer, Integer> range = turn.assembly().ask(rangeBytes(peer));
      Ask ask =
          new Ask(nextNumber++, peer.id(), turn.assembly().chunk, range.getKey(), range.getValue());
      DelayWindow.Flight flight = path.window.send(nowNanos, ask.length());
      asks.put(ask.number(), new OpenAsk(ask, peer, turn.assembly(), flight));
      if (peer.openAsks++ == 0) {
        peer.heardAt = nowNanos;
      }
      bytesInFlight += ask.length();
      cap.spend(ask.length());
      steps.add(ask);
    }
    if (!turn.assembly().hasUnasked()) {
      path.turn = null;
    }
    return path.turn != null;
  }

  private int rangeBytes(Neighbour peer) {
    long bytes = Math.min(peer.path.window.rangeBytes(), cap.burstBytes());
    return (int) Math.max(1, bytes / PartialFile.BLOCK_BYTES) * PartialFile.BLOCK_BYTES;
  }

  private boolean hasRoom(long nowNanos, Neighbour peer) {
    DelayWindow window = peer.path.window;
    if (window.room() <= 0
        || peer.openAsks >= MAX_PEER_ASKS
        || bytesInFlight >= (requestsWait ? Chunker.TARGET_BYTES : config.maxBytesInFlight())
        || (peer.requestsWait && window.inFlight() >= Chunker.TARGET_BYTES)) {
      return false;
    }
    long capped = cap.waitNanos(nowNanos);
    long wait = Math.max(capped, window.pauseNanos(nowNanos));
    if (wait > 0) {
      wakeNanos = Math.min(wakeNanos, nowNanos + wait);
    }
    if (capped > 0) {
      // Waiting for this node's own cap is no lack of progress.
      progressAt = asks.isEmpty() ? nowNanos : progressAt;
      overdue.restartWait(nowNanos);
    }
    return wait == 0;
  }

  /** Gives a peer's path its next chunk. False if there is none for it. */
  private boolean beginTurn(long nowNanos, Neighbour peer) {
    BitSet wanted = (BitSet) peer.have.clone();
    wanted.and(missing);
    if (maxLeadChunks > 0) {
      wanted = wanted.get(0, missing.nextSetBit(0) + maxLeadChunks);
    }
    for (ChunkAssembly assembly : begun.values()) {
      if (!assembly.canPass()) {
        wanted.clear(assembly.chunk);
      }
    }
    if (wanted.isEmpty()) {
      return false;
    }
    SwarmPath slower = null;
    int outsidePaths = 0;
    for (Neighbour other : peers.all()) {
      SwarmPath.Turn turn = other.path.turn;
      if (turn != null && turn.peer().equals(other)) {
        outsidePaths += other.inSite ? 0 : 1;
        if (wanted.get(turn.assembly().chunk) && isMuchFaster(peer, other)) {
          slower = other.path;
        }
        wanted.clear(turn.assembly().chunk);
      }
    }
    if (!peer.inSite
        && outsidePaths + choice.enteringChunks(nowNanos, missing) >= ChunkChoice.SITE_CHUNKS) {
      return false;
    }
    BitSet allowed = choice.allowed(nowNanos, peer, wanted);
    int chunk =
        begun.keySet().stream()
            .filter(allowed::get)
            .findFirst()
            .orElseGet(() -> choice.choose(nowNanos, peer, allowed));
    if (chunk < 0 && slower != null) {
      chunk = takeOver(nowNanos, peer, slower);
    }
    if (chunk < 0) {
      return false;
    }
    ChunkAssembly assembly = begun.computeIfAbsent(chunk, i -> new ChunkAssembly(i, length(i), 0));
    assembly.passTo(peer);
    peer.path.turn = new SwarmPath.Turn(peer, assembly);
    change++;
    return true;
  }

  private static boolean isMuchFaster(Neighbour peer, Neighbour other) {
    double rate = other.path.window.rate();
    return rate > 0 && peer.path.window.rate() > 2 * rate;
  }

  /** Takes the rest of a slower path's chunk, if the peer may send it. Returns the chunk or -1. */
  private int takeOver(long nowNanos, Neighbour peer, SwarmPath slower) {
    BitSet rest = new BitSet();
    if (slower.turn != null) {
      rest.set(slower.turn.assembly().chunk);
    }
    int chunk = choice.allowed(nowNanos, peer, rest).nextSetBit(0);
    if (chunk >= 0) {
      slower.turn = null;
    }
    return chunk;
  }

  private void tell(long nowNanos, Collection<Neighbour> whom) {
    boolean starving = nowNanos - progressAt >= config.stallNanos();
    Holdings holdings = null;
    for (Neighbour peer : whom) {
      long interval =
          peer.openTell == null ? peers.tellIntervalNanos(peer, change) : Long.MAX_VALUE;
      if (interval == Long.MAX_VALUE) {
        continue;
      }
      if (nowNanos - peer.toldAt < interval) {
        wakeNanos = Math.min(wakeNanos, peer.toldAt + interval);
        continue;
      }
      holdings = holdings == null ? holdings() : holdings;
      Tell tell = new Tell(nextNumber++, peer.id(), holdings, starving);
      peer.openTell = tell;
      peer.toldAt = nowNanos;
      peer.toldChange = change;
      steps.add(tell);
    }
  }

  private void cancelStalled(long nowNanos) {
    for (Neighbour peer : overdue.mark(nowNanos, missing)) {
      // The site's own link is free, so any other is dearer.
      if (isReplaceable(peer, peer.inSite ? Double.POSITIVE_INFINITY : peer.peer.price())) {
        penalise(nowNanos, peer);
      }
    }
    for (Neighbour peer : peers.all()) {
      if (peer.openAsks > 0 && hasStalled(nowNanos, peer)) {
        lastFailure = peer.id().shortName() + ": stalled";
        penalise(nowNanos, peer);
      }
      if (nowNanos - peer.toldAt >= config.stallNanos() && peer.openTell != null) {
        lastFailure = peer.id().shortName() + ": no answer";
        cancelTell(peer);
        peers.onNoOffer(peer);
      }
    }
  }

  private boolean hasStalled(long nowNanos, Neighbour peer) {
    long silence = nowNanos - peer.heardAt;
    long unusual =
        Math.max(config.stallNanos() / 10, STALL_LATENCIES * peer.path.window.latencyNanos());
    return silence >= config.stallNanos()
        || (silence >= unusual && isReplaceable(peer, peer.peer.price()));
  }

  /** True if a peer on another path, up to a price, has a chunk that this one owes. */
  private boolean isReplaceable(Neighbour peer, double maxPrice) {
    BitSet owed = new BitSet();
    asks.values().stream()
        .filter(a -> a.peer().equals(peer))
        .forEach(a -> owed.set(a.ask().chunk()));
    return peers.all().stream()
        .filter(other -> !other.path.equals(peer.path) && other.peer.price() <= maxPrice)
        .anyMatch(other -> other.isReliable() && other.have.intersects(owed));
  }

  private void penalise(long nowNanos, Neighbour peer) {
    cancelAsks(peer);
    peer.failures++;
    peer.restUntil = nowNanos + peers.restNanos(peer.failures);
    peer.path.window.restart();
  }

  private void ban(NodeId id) {
    peers.ban(id);
    Neighbour peer = peers.get(id);
    if (peer != null) {
      drop(peer);
    }
  }

  private void drop(Neighbour peer) {
    cancelAsks(peer);
    cancelTell(peer);
    peers.remove(peer);
  }

  private void cancelAsks(Neighbour peer) {
    for (OpenAsk open : List.copyOf(asks.values())) {
      if (open.peer().equals(peer)) {
        close(open.ask());
        peer.path.window.onLost(open.flight());
        open.assembly().onLost(open.ask());
        steps.add(new DownloadStep.Cancel(open.ask()));
        change++;
      }
    }
    if (peer.path.turn != null && peer.path.turn.peer().equals(peer)) {
      peer.path.turn = null;
    }
  }

  private void cancelTell(Neighbour peer) {
    if (peer.openTell != null) {
      steps.add(new DownloadStep.Cancel(peer.openTell));
      peer.openTell = null;
    }
  }

  private void cancelAll() {
    for (Neighbour peer : peers.all()) {
      cancelAsks(peer);
      cancelTell(peer);
    }
  }

  private void complete() {
    cancelAll();
    Holdings all = holdings();
    for (Neighbour peer : peers.all()) {
      if (peer.state == State.FETCHING) {
        steps.add(new Tell(nextNumber++, peer.id(), all, false));
      }
    }
    end(new DownloadStep.Complete());
  }

  private void end(DownloadStep last) {
    steps.add(last);
    ended = true;
    wakeNanos = Long.MAX_VALUE;
  }

  /** Closes a request; null if it was already closed. */
  private @Nullable OpenAsk close(Ask ask) {
    OpenAsk open = asks.remove(ask.number());
    if (open != null) {
      open.peer().openAsks--;
      bytesInFlight -= ask.length();
    }
    return open;
  }

  private boolean close(Tell tell) {
    Neighbour peer = peers.get(tell.peer());
    if (peer == null || peer.openTell == null || peer.openTell.number() != tell.number()) {
      return false;
    }
    peer.openTell = null;
    return true;
  }

  private int length(int chunk) {
    return index.chunks().get(chunk).length();
  }

  private List<DownloadStep> takeSteps() {
    List<DownloadStep> taken = List.copyOf(steps);
    steps.clear();
    return taken;
  }
}
