// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.pipelines.sources.SourceInput;
import java.util.Arrays;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class FrameStoreTest {
  private static final int FRAME_BYTES = 1_000;
  private static final byte[] PNG_SIGNATURE = {(byte) 0x89, 'P', 'N', 'G', '\r', '\n', 0x1a, '\n'};

  /** Adds frames that take {@link #FRAME_BYTES} each, with their results. */
  private static void add(FrameStore.Run run, int count, boolean keep) {
    ByteString image = ByteString.copyFrom(Arrays.copyOf(PNG_SIGNATURE, FRAME_BYTES - 2));
    for (int i = 0; i < count; i++) {
      run.add(new SourceInput("id", "topic", image, 0, 0, () -> {}), "{}", keep);
    }
  }

  private static Set<Long> keptBy(FrameStore.Run run) {
    return run.read(0).getKeptMap().keySet();
  }

  private static boolean hasImage(FrameStore.Run run, long number) {
    return !run.read(number).getImage().isEmpty();
  }

  @Test
  void aRunHasItsLatestFrameAndItsLastEightWithFindings() {
    FrameStore store = new FrameStore(100 * FRAME_BYTES);
    FrameStore.Run run = store.openRun();
    add(run, 10, true);
    assertThat(store.heldBytes()).isEqualTo(8 * FRAME_BYTES);
    add(run, 5, false);

    assertThat(keptBy(run)).containsExactlyInAnyOrder(3L, 4L, 5L, 6L, 7L, 8L, 9L, 10L);
    assertThat(hasImage(run, 3)).isTrue();
    assertThat(hasImage(run, 2)).isFalse();
    assertThat(store.heldBytes()).isEqualTo(9 * FRAME_BYTES);
  }

  @Test
  void aBusyRunGivesUpItsOldestFramesBeforeAQuietOneLosesAny() {
    FrameStore store = new FrameStore(6 * FRAME_BYTES);
    FrameStore.Run quiet = store.openRun();
    FrameStore.Run busy = store.openRun();
    add(quiet, 2, true);
    add(busy, 20, true);

    assertThat(keptBy(quiet)).containsExactlyInAnyOrder(1L, 2L);
    assertThat(keptBy(busy)).containsExactlyInAnyOrder(17L, 18L, 19L, 20L);
    assertThat(store.heldBytes()).isEqualTo(6 * FRAME_BYTES);
  }

  @Test
  void aRunThatSomebodyWatchesHasItsLatestFrameAmongTooManyOthers() {
    FrameStore store = new FrameStore(2 * FRAME_BYTES);
    FrameStore.Run watched = store.openRun();
    assertThat(hasImage(watched, 0)).isFalse();
    add(watched, 1, false);
    for (int i = 0; i < 5; i++) {
      add(store.openRun(), 3, true);
    }

    assertThat(hasImage(watched, 0)).isTrue();
    assertThat(store.heldBytes()).isEqualTo(2 * FRAME_BYTES);
  }

  @Test
  void aSingleFrameMayExceedTheBudget() {
    FrameStore store = new FrameStore(FRAME_BYTES / 2);
    FrameStore.Run run = store.openRun();
    add(run, 3, true);

    assertThat(keptBy(run)).containsExactly(3L);
    assertThat(store.heldBytes()).isEqualTo(FRAME_BYTES);
  }

  @Test
  void aClosedRunHoldsNothing() {
    FrameStore store = new FrameStore(100 * FRAME_BYTES);
    FrameStore.Run run = store.openRun();
    add(run, 3, true);
    run.close();
    add(run, 1, true);

    assertThat(hasImage(run, 0)).isFalse();
    assertThat(store.heldBytes()).isZero();
  }
}
