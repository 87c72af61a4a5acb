// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import io.rhizome.store.Digest;
import io.rhizome.store.StoredChunk;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The chunks of a download that one peer has in other files, by their position in the index. A
 * download keeps these for each node of its site, so a chunk takes only 16 bytes. Not thread-safe.
 */
public final class LocatedChunks {
  private final BitSet available = new BitSet();
  private final int[] positions;
  private final Digest[] files;
  private final long[] offsets;

  /** Copies the places that a peer has reported. */
  public LocatedChunks(SortedMap<Integer, StoredChunk> found) {
    positions = new int[found.size()];
    files = new Digest[found.size()];
    offsets = new long[found.size()];
    Map<Digest, Digest> distinct = new TreeMap<>();
    int next = 0;
    for (Map.Entry<Integer, StoredChunk> chunk : found.entrySet()) {
      available.set(chunk.getKey());
      positions[next] = chunk.getKey();
      files[next] = distinct.computeIfAbsent(chunk.getValue().file(), file -> file);
      offsets[next++] = chunk.getValue().offset();
    }
  }

  /** The positions of the chunks that the peer has. */
  public BitSet positions() {
    return (BitSet) available.clone();
  }

  /** Returns the place of a chunk; empty if the peer has it in no other file. */
  public Optional<StoredChunk> find(int position) {
    if (!available.get(position)) {
      return Optional.empty();
    }
    int at = Arrays.binarySearch(positions, position);
    return Optional.of(new StoredChunk(files[at], offsets[at]));
  }

  /** Forgets a chunk that the peer has refused. */
  public void remove(int position) {
    available.clear(position);
  }
}
