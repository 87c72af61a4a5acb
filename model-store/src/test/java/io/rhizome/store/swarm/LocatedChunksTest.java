// SPDX-License-Identifier: Apache-2.0
package io.rhizome.store.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.store.Digest;
import io.rhizome.store.StoredChunk;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class LocatedChunksTest {
  @Test
  void findsEachChunkByItsPositionUntilItIsRemoved() {
    StoredChunk first = new StoredChunk(Digest.sha256(new byte[] {1}), 5_000_000_000L);
    StoredChunk second = new StoredChunk(Digest.sha256(new byte[] {2}), 0);
    LocatedChunks chunks = new LocatedChunks(new TreeMap<>(Map.of(3, first, 70, second)));

    assertThat(chunks.find(3)).contains(first);
    assertThat(chunks.find(4)).isEmpty();

    chunks.remove(3);

    assertThat(chunks.find(3)).isEmpty();
    assertThat(chunks.find(70)).contains(second);
    assertThat(chunks.positions().stream()).containsExactly(70);
  }
}
