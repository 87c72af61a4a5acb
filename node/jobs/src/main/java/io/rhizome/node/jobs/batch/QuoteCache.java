// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.GetQuoteRequest;
import io.rhizome.mesh.v1.GetQuoteResponse;
import io.rhizome.mesh.v1.PlacementProfile;
import io.rhizome.scheduler.NodeView;
import io.rhizome.scheduler.placement.VersionKey;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks sites for their quotes in the background, and keeps the answers while a job needs them.
 * Thread-safe; does not block.
 */
final class QuoteCache {
  private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** An answer that no job has read for this long is not used again. */
  private static final long UNUSED_NANOS = TimeUnit.SECONDS.toNanos(45);

  /** The nodes of a site that are asked in turn, until one accepts. */
  private static final int MAX_NODES_ASKED = 3;

  private final BiFunction<NodeId, GetQuoteRequest, CompletableFuture<GetQuoteResponse>> call;
  private final LongSupplier nanoClock;
  private final Map<Key, Entry> entries = new HashMap<>();
  private long sweptNanos;

  /** The outcome of asking a site. */
  sealed interface Answer {}

  record Quoted(GetQuoteResponse quote) implements Answer {}

  record Silent() implements Answer {}

  /** An answer is stale once the site has loaded the model or dropped it. */
  private record Key(VersionKey version, String site, boolean loaded) {}

  private static final class Entry {
    @Nullable Answer answer;
    boolean asking;
    long answeredNanos;
    long readNanos;
  }

  QuoteCache(
      BiFunction<NodeId, GetQuoteRequest, CompletableFuture<GetQuoteResponse>> call,
      LongSupplier nanoClock) {
    this.call = call;
    this.nanoClock = nanoClock;
    this.sweptNanos = nanoClock.getAsLong();
  }

  /** Returns a site's last answer, and asks again if that is due. Empty until the first answer. */
  synchronized Optional<Answer> answer(
      VersionKey version, String site, SiteSurvey.SiteNodes nodes, PlacementProfile profile) {
    long now = nanoClock.getAsLong();
    if (now - sweptNanos >= RETRY_NANOS) {
      entries.values().removeIf(each -> now - each.readNanos >= UNUSED_NANOS);
      sweptNanos = now;
    }
    boolean loaded = !nodes.serving().isEmpty();
    Entry entry = entries.computeIfAbsent(new Key(version, site, loaded), first -> new Entry());
    entry.readNanos = now;
    long lifeNanos = entry.answer instanceof Silent ? RETRY_NANOS : REFRESH_NANOS;
    if (!entry.asking && (entry.answer == null || now - entry.answeredNanos >= lifeNanos)) {
      entry.asking = true;
      GetQuoteRequest request =
          GetQuoteRequest.newBuilder()
              .setModel(version.model())
              .setVersion(version.version())
              .setProfile(profile)
              .build();
      List<NodeId> asked =
          nodes.allowed().stream().map(NodeView::id).limit(MAX_NODES_ASKED).toList();
      var _ = ask(asked, request, loaded, new Silent()).thenAccept(answer -> keep(entry, answer));
    }
    return Optional.ofNullable(entry.answer);
  }

  private synchronized void keep(Entry entry, Answer answer) {
    entry.answer = answer;
    entry.asking = false;
    entry.answeredNanos = nanoClock.getAsLong();
  }

  private CompletableFuture<Answer> ask(
      List<NodeId> nodes, GetQuoteRequest request, boolean loaded, Answer best) {
    if (nodes.isEmpty()) {
      return CompletableFuture.completedFuture(best);
    }
    return call.apply(nodes.get(0), request)
        .handle((quote, error) -> error == null ? new Quoted(quote) : best)
        .thenCompose(answer ->
            answer instanceof Quoted quoted
                    && quoted.quote().getRefusal().isEmpty()
                    && (loaded || quoted.quote().getObstacle().isEmpty())
                ? CompletableFuture.completedFuture(answer)
                : ask(nodes.subList(1, nodes.size()), request, loaded, answer));
  }
}
