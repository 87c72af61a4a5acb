// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.objects;

import io.rhizome.node.executor.image.JpegEncoder;
import io.rhizome.node.executor.image.YuvImage;
import java.awt.image.BufferedImage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import javax.imageio.ImageIO;
import javax.imageio.stream.MemoryCacheImageInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the frame that shows each object best: large, sure, and not cut by the frame's edge. A
 * frame is encoded only for an event, or if too many are kept. Not thread-safe.
 */
final class BestSnapshots {
  /** The newest frames stay raw up to this size, which is six of 1,280 by 720 pixels. */
  private static final int RAW_BYTES = 8 << 20;

  /** Older frames are compressed. Beyond this size their objects take a later frame. */
  private static final int MAX_BYTES = 16 << 20;

  /** A frame replaces the best one only if it is this much better. */
  private static final double BETTER = 1.1;

  private static final int COLOUR = 0x2fe0a4;

  /** A frame, which several objects may share. */
  private static final class Picture {
    @Nullable YuvImage raw;
    byte[] jpeg = new byte[0];

    Picture(YuvImage raw) {
      this.raw = raw;
    }

    int sizeBytes() {
      return raw == null ? jpeg.length : raw.sizeBytes();
    }

    BufferedImage toRgb() throws IOException {
      return raw != null
          ? raw.toRgb()
          : ImageIO.read(new MemoryCacheImageInputStream(new ByteArrayInputStream(jpeg)));
    }
  }

  private record Shot(Picture picture, Box box, double quality) {}

  /** In the order of their frames. */
  private final Map<Track, Shot> best = new LinkedHashMap<>();

  /** Offers a frame that ran to the objects that it shows. */
  void offer(YuvImage frame, Set<Track> tracks) {
    Picture picture = new Picture(frame);
    for (Track track : tracks) {
      Shot known = best.get(track);
      double quality = qualityOf(track.last());
      if (track.misses() == 0 && (known == null || quality > BETTER * known.quality())) {
        best.remove(track);
        best.put(track, new Shot(picture, track.last().box(), quality));
      }
    }
    limitMemory();
  }

  private static double qualityOf(Detection detection) {
    Box box = detection.box();
    return detection.score() * box.size() * (box.isCut() ? 0.5 : 1);
  }

  private void limitMemory() {
    List<Picture> pictures = best.values().stream().map(Shot::picture).distinct().toList();
    long bytes = 0;
    for (int i = pictures.size() - 1; i >= 0; i--) {
      Picture picture = pictures.get(i);
      YuvImage raw = picture.raw;
      if (raw != null && bytes > 0 && bytes + raw.sizeBytes() > RAW_BYTES) {
        picture.jpeg = encode(raw.toRgb());
        picture.raw = null;
      }
      bytes += picture.sizeBytes();
      if (bytes > MAX_BYTES && i < pictures.size() - 1) {
        best.values().removeIf(shot -> shot.picture().equals(picture));
      }
    }
  }

  /** Returns an object's best frame as a JPEG, with its box drawn. Blocks. */
  Optional<byte[]> draw(Track track) {
    Shot shot = best.get(track);
    if (shot == null) {
      return Optional.empty();
    }
    try {
      BufferedImage image = Objects.requireNonNull(shot.picture().toRgb());
      drawBox(image, shot.box());
      return Optional.of(encode(image));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Sets the pixels itself, because Java's drawing needs libraries that a server may lack. */
  private static void drawBox(BufferedImage image, Box box) {
    int thickness = Math.max(2, image.getWidth() / 320);
    int left = pixelOf(box.left(), image.getWidth());
    int top = pixelOf(box.top(), image.getHeight());
    int right = pixelOf(box.right(), image.getWidth());
    int bottom = pixelOf(box.bottom(), image.getHeight());
    for (int y = top; y <= bottom; y++) {
      for (int x = left; x <= right; x++) {
        if (Math.min(Math.min(x - left, right - x), Math.min(y - top, bottom - y)) < thickness) {
          image.setRGB(x, y, COLOUR);
        }
      }
    }
  }

  private static int pixelOf(double fraction, int side) {
    return Math.max(0, Math.min(side - 1, (int) (fraction * side)));
  }

  private static byte[] encode(BufferedImage image) {
    try {
      return JpegEncoder.encode(image, YuvImage.JPEG_QUALITY);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Releases the frames of all other objects. */
  void retain(Set<Track> tracks) {
    best.keySet().retainAll(tracks);
  }
}
