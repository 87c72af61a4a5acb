// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import io.rhizome.mesh.v1.PipelineFrame;
import io.rhizome.node.pipelines.sources.Frame;
import io.rhizome.node.pipelines.sources.SourceInput;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.NavigableMap;
import java.util.SequencedSet;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Holds the frames that people can look at, for all pipelines of a node. Each run has its latest
 * frame, and keeps its last frames with findings. Thread-safe.
 *
 * <p>The frames share one budget. To make room, the run that holds the most gives up its oldest
 * kept frame. If none is left, the run that was read longest ago gives up its latest frame. The
 * last frame of the store stays, whatever its size.
 */
final class FrameStore {
  static final int MAX_KEPT_FRAMES = 8;
  private static final int MAX_IMAGE_BYTES = 2 << 20;

  /** Each answer lists the results of all kept frames, so a frame with a longer one is not kept. */
  private static final int MAX_KEPT_CHARS = 64 << 10;

  /** A video's frame gains a JPEG when it is read, of about one part in this many of its size. */
  private static final int JPEG_PARTS = 4;

  private final long limitBytes;

  /** The open runs, beginning with the one that was read longest ago. */
  private final SequencedSet<Run> runs = new LinkedHashSet<>();

  private long heldBytes;

  private record Shown(SourceInput input, String result) {
    long sizeBytes() {
      Frame frame = input.frame();
      long planes = frame == null ? 0 : frame.image().sizeBytes();
      return planes + planes / JPEG_PARTS + input.content().size() + result.length();
    }
  }

  FrameStore(long limitBytes) {
    this.limitBytes = limitBytes;
  }

  synchronized Run openRun() {
    Run run = new Run();
    runs.addFirst(run);
    return run;
  }

  synchronized long heldBytes() {
    return heldBytes;
  }

  private void makeRoom() {
    while (heldBytes > limitBytes) {
      Run largest =
          runs.stream()
              .filter(Run::hasEarlierFrame)
              .max(Comparator.comparingLong(run -> run.ownBytes))
              .orElse(null);
      if (largest == null) {
        break;
      }
      largest.kept.pollFirstEntry();
      largest.recount();
    }
    for (Run run : runs) {
      if (heldBytes <= limitBytes || heldBytes == run.ownBytes) {
        return;
      }
      run.clear();
    }
  }

  /** The frames of one run. Its fields are guarded by the store. */
  final class Run implements AutoCloseable {
    private final NavigableMap<Long, Shown> kept = new TreeMap<>();
    private @Nullable Shown latest;
    private boolean latestIsKept;
    private long lastNumber;
    private long ownBytes;

    /**
     * Takes an input that has an image.
     *
     * @param keep true if the frame should stay available after later ones
     */
    void add(SourceInput input, String result, boolean keep) {
      synchronized (FrameStore.this) {
        if (input.content().size() > MAX_IMAGE_BYTES || !runs.contains(this)) {
          return;
        }
        Shown shown = new Shown(input, result);
        latest = shown;
        latestIsKept = keep && result.length() <= MAX_KEPT_CHARS;
        if (latestIsKept) {
          kept.put(++lastNumber, shown);
          kept.headMap(lastNumber - MAX_KEPT_FRAMES, true).clear();
        }
        recount();
        makeRoom();
      }
    }

    /**
     * Returns a kept image, or the latest for 0, if it is small enough. Blocks while it encodes a
     * frame.
     */
    PipelineFrame read(long number) {
      PipelineFrame.Builder frame = PipelineFrame.newBuilder();
      Shown shown;
      synchronized (FrameStore.this) {
        if (runs.contains(this)) {
          runs.addLast(this);
        }
        kept.forEach((each, earlier) -> frame.putKept(each, earlier.result()));
        shown = number == 0 ? latest : kept.get(number);
      }
      if (shown != null) {
        shown
            .input()
            .image()
            .filter(image -> image.size() <= MAX_IMAGE_BYTES)
            .ifPresent(image -> frame.setImage(image).setResult(shown.result()));
      }
      return frame.build();
    }

    private boolean hasEarlierFrame() {
      return kept.size() > (latestIsKept ? 1 : 0);
    }

    private void recount() {
      heldBytes -= ownBytes;
      ownBytes = kept.values().stream().mapToLong(Shown::sizeBytes).sum();
      ownBytes += latest == null || latestIsKept ? 0 : latest.sizeBytes();
      heldBytes += ownBytes;
    }

    private void clear() {
      kept.clear();
      latest = null;
      latestIsKept = false;
      recount();
    }

    /** Releases the frames. Later ones are ignored. */
    @Override
    public void close() {
      synchronized (FrameStore.this) {
        clear();
        runs.remove(this);
      }
    }
  }
}
