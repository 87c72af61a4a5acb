// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.transfer;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.mesh.v1.ChunkHoldings;
import io.rhizome.mesh.v1.ExchangeHoldingsResponse;
import io.rhizome.mesh.v1.FetchChunkRequest;
import io.rhizome.mesh.v1.LocateChunksResponse;
import io.rhizome.node.models.download.ChunkRange;
import io.rhizome.node.models.download.PeerDirectory;
import io.rhizome.store.Chunk;
import io.rhizome.store.ChunkIndex;
import io.rhizome.store.Digest;
import io.rhizome.store.StoredChunk;
import io.rhizome.store.swarm.Holdings;
import io.rhizome.store.swarm.Offer;
import java.util.BitSet;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Converts the messages of a swarm to and from protobuf. Decoding throws {@link
 * IllegalArgumentException} for a malformed message.
 */
final class SwarmMessages {
  /** Enough for a file of 128 GiB in the smallest chunks. */
  static final int MAX_BITMAP_BYTES = 64 << 10;

  private SwarmMessages() {}

  static ByteString encode(Digest digest) {
    return ByteString.copyFrom(digest.bytes());
  }

  static Digest digest(String field, ByteString bytes) {
    try {
      return Digest.of(bytes.toByteArray());
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(field + ": " + e.getMessage(), e);
    }
  }

  static ChunkHoldings encode(Holdings holdings) {
    return ChunkHoldings.newBuilder()
        .setHave(encode(holdings.have()))
        .setFetching(encode(holdings.fetching()))
        .setProgress(holdings.progress())
        .build();
  }

  static Holdings holdings(ChunkHoldings message) {
    return new Holdings(
        bitmap("have", message.getHave()),
        bitmap("fetching", message.getFetching()),
        message.getProgress());
  }

  static ExchangeHoldingsResponse encode(Offer offer) {
    ExchangeHoldingsResponse.Builder message =
        ExchangeHoldingsResponse.newBuilder()
            .setRole(
                switch (offer.kind()) {
                  case FETCHING -> ExchangeHoldingsResponse.Role.FETCHING;
                  case COMPLETE -> ExchangeHoldingsResponse.Role.COMPLETE;
                  case BUSY -> ExchangeHoldingsResponse.Role.BUSY;
                  case IDLE -> ExchangeHoldingsResponse.Role.IDLE;
                })
            .setHoldings(encode(offer.holdings()))
            .setExported(encode(offer.exported()));
    offer.others().forEach(other -> message.addOthers(ByteString.copyFrom(other.id().bytes())));
    return message.build();
  }

  static Offer offer(ExchangeHoldingsResponse message, PeerDirectory directory) {
    return new Offer(
        switch (message.getRole()) {
          case FETCHING -> Offer.Kind.FETCHING;
          case COMPLETE -> Offer.Kind.COMPLETE;
          case BUSY -> Offer.Kind.BUSY;
          case IDLE, UNRECOGNIZED -> Offer.Kind.IDLE;
        },
        holdings(message.getHoldings()),
        bitmap("exported", message.getExported()),
        message.getOthersList().stream()
            .flatMap(id -> directory.find(NodeId.of(id.toByteArray())).stream())
            .toList());
  }

  static FetchChunkRequest encode(ChunkRange range) {
    FetchChunkRequest.Builder message =
        FetchChunkRequest.newBuilder()
            .setFile(encode(range.file()))
            .setOffset(range.chunk().offset())
            .setLength(range.chunk().length())
            .setChunk(encode(range.chunk().digest()))
            .setRangeOffset(range.offset())
            .setRangeLength(range.length())
            .setSkipVerification(!range.verified());
    if (range.position() >= 0) {
      message.setPosition(range.position());
    }
    return message.build();
  }

  static ChunkRange range(FetchChunkRequest message) {
    return new ChunkRange(
        digest("file", message.getFile()),
        new Chunk(message.getOffset(), message.getLength(), digest("chunk", message.getChunk())),
        message.hasPosition() ? message.getPosition() : -1,
        message.getRangeOffset(),
        message.getRangeLength() == 0 ? message.getLength() : message.getRangeLength(),
        !message.getSkipVerification());
  }

  static LocateChunksResponse encode(SortedMap<Integer, StoredChunk> found) {
    LocateChunksResponse.Builder message = LocateChunksResponse.newBuilder();
    found.forEach((position, place) ->
        message
            .addFoundBuilder()
            .setPosition(position)
            .setFile(encode(place.file()))
            .setOffset(place.offset()));
    return message.build();
  }

  static SortedMap<Integer, StoredChunk> found(LocateChunksResponse message, ChunkIndex wanted) {
    SortedMap<Integer, StoredChunk> found = new TreeMap<>();
    for (LocateChunksResponse.Found each : message.getFoundList()) {
      int position = each.getPosition();
      if (position < 0 || position >= wanted.chunks().size() || each.getOffset() < 0) {
        throw new IllegalArgumentException(
            "no chunk has position %d and offset %d".formatted(position, each.getOffset()));
      }
      found.put(position, new StoredChunk(digest("file", each.getFile()), each.getOffset()));
    }
    return found;
  }

  private static ByteString encode(BitSet bits) {
    return ByteString.copyFrom(bits.toByteArray());
  }

  private static BitSet bitmap(String field, ByteString bytes) {
    if (bytes.size() > MAX_BITMAP_BYTES) {
      throw new IllegalArgumentException(
          "%s has %d bytes, more than %d".formatted(field, bytes.size(), MAX_BITMAP_BYTES));
    }
    return BitSet.valueOf(bytes.asReadOnlyByteBuffer());
  }
}
