// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.executor.sound;

import io.rhizome.node.executor.Ffmpeg;
import io.rhizome.node.executor.image.MediaFormat;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.ShortBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;
import javax.sound.sampled.UnsupportedAudioFileException;
import org.jspecify.annotations.Nullable;

/** Decodes audio to mono samples from -1 to 1. */
public final class Recording {
  private static final int MAX_RATE = 192_000;
  private static final int MAX_CHANNELS = 32;
  private static final double UNSIGNED_MIDDLE = 128;

  /** Some programs scale float samples like integers. No sound is louder than those of 32 bits. */
  private static final float MAX_FLOAT_SAMPLE = 1L << 31;

  /** The formats in a WAV file that need ffmpeg: two of ADPCM, GSM, G.726, MP3 and G.722. */
  private static final List<Integer> WAV_CODECS = List.of(0x2, 0x11, 0x31, 0x45, 0x55, 0x28f);

  private static final int WAV_HEAD_BYTES = 4096;

  private Recording() {}

  /**
   * Reads a recording and averages its channels. Compressed formats need {@link Ffmpeg}. Blocks.
   *
   * @param rate the result's sample rate in Hz
   * @param maxSeconds the maximum duration
   * @throws IllegalArgumentException if the file is invalid, unsupported or too long
   */
  public static float[] read(ByteBuffer sent, int rate, int maxSeconds) {
    ByteBuffer file = MediaFormat.withoutBase64(sent);
    // Java's readers would also accept MIDI and could synthesize hours of audio.
    MediaFormat format =
        MediaFormat.of(file).filter(found -> !found.isImage()).orElseThrow(() -> unknown(null));
    return format.demuxer().isPresent() || (format == MediaFormat.WAV && hasCodec(file))
        ? readCompressed(file, format, rate, maxSeconds)
        : readPlain(file, rate, maxSeconds);
  }

  private static boolean hasCodec(ByteBuffer wav) {
    ByteBuffer head = wav.slice(wav.position(), Math.min(wav.remaining(), WAV_HEAD_BYTES));
    int chunk = StandardCharsets.ISO_8859_1.decode(head).toString().indexOf("fmt ");
    int tag = chunk + 2 * Integer.BYTES;
    return chunk >= 0
        && tag + Short.BYTES <= head.limit()
        && WAV_CODECS.contains((int) head.order(ByteOrder.LITTLE_ENDIAN).getShort(tag));
  }

  private static float[] readCompressed(
      ByteBuffer file, MediaFormat format, int rate, int maxSeconds) {
    // Codecs pad a recording to whole frames, so one of the longest duration is a little longer.
    byte[] data = new byte[(maxSeconds * rate + rate / 4) * Float.BYTES];
    // By default, ffmpeg mixes channels to more than their average.
    String options = "-map 0:a:0 -ac 1 -rematrix_maxval 1 -ar " + rate + " -f f32le";
    // Without the limit on pixels, ffmpeg decodes a file's video and cover to describe them.
    String input = "-max_pixels 1 -f " + format.demuxer().orElse("wav");
    int bytes;
    try {
      bytes = Ffmpeg.INSTALLED.convert(file, input, options, data);
    } catch (IOException e) {
      throw new IllegalArgumentException(format.advice() + ": " + e.getMessage(), e);
    }
    if (bytes == data.length) {
      throw new IllegalArgumentException(
          "a recording of more than the %d s that are allowed: send it in parts"
              .formatted(maxSeconds));
    }
    if (bytes < Float.BYTES) {
      throw new IllegalArgumentException("a recording without sound");
    }
    AudioFormat floats =
        new AudioFormat(
            AudioFormat.Encoding.PCM_FLOAT, rate, Float.SIZE, 1, Float.BYTES, rate, false);
    return mono(ByteBuffer.wrap(data), bytes / Float.BYTES, floats);
  }

  private static float[] readPlain(ByteBuffer file, int rate, int maxSeconds) {
    byte[] bytes = new byte[file.remaining()];
    file.duplicate().get(bytes);
    try (AudioInputStream sound =
        expand(AudioSystem.getAudioInputStream(new ByteArrayInputStream(bytes)))) {
      AudioFormat format = sound.getFormat();
      requireReadable(format);
      ByteBuffer data = ByteBuffer.wrap(sound.readAllBytes());
      int length = data.remaining() / (format.getChannels() * format.getSampleSizeInBits() / 8);
      int from = Math.round(format.getSampleRate());
      if ((long) length * rate < from) {
        throw new IllegalArgumentException("a recording without sound");
      }
      if (length > (long) maxSeconds * from) {
        throw new IllegalArgumentException(
            "a recording of %.0f s, at most %d are allowed: send it in parts"
                .formatted(length / (double) from, maxSeconds));
      }
      return Resampler.resample(mono(data, length, format), from, rate);
    } catch (UnsupportedAudioFileException e) {
      throw unknown(e);
    } catch (IOException e) {
      throw new IllegalArgumentException("a damaged recording: " + e.getMessage(), e);
    }
  }

  /** Expands the logarithmic samples of telephones (G.711) to 16 bits. */
  private static AudioInputStream expand(AudioInputStream sound) {
    AudioFormat format = sound.getFormat();
    boolean logarithmic =
        List.of(AudioFormat.Encoding.ULAW, AudioFormat.Encoding.ALAW)
            .contains(format.getEncoding());
    return logarithmic
            && format.getSampleSizeInBits() == Byte.SIZE
            && format.getFrameSize() == format.getChannels()
        ? AudioSystem.getAudioInputStream(AudioFormat.Encoding.PCM_SIGNED, sound)
        : sound;
  }

  private static IllegalArgumentException unknown(@Nullable Exception cause) {
    return new IllegalArgumentException(
        "neither WAV, AIFF nor AU, nor MP3, M4A, AAC, Ogg, FLAC or WebM; convert it: ffmpeg -i FILE a.wav",
        cause);
  }

  /**
   * Rejects unsupported encodings and implausible header values. {@link
   * AudioInputStream#readAllBytes} never returns if a frame is larger than its buffer.
   */
  private static void requireReadable(AudioFormat format) {
    int bits = format.getSampleSizeInBits();
    boolean readable =
        isFloat(format)
            ? bits == Float.SIZE
            : isSigned(format)
                ? bits % 8 == 0 && bits >= 8 && bits <= 32
                : format.getEncoding().equals(AudioFormat.Encoding.PCM_UNSIGNED) && bits == 8;
    if (!readable
        || format.getChannels() < 1
        || format.getChannels() > MAX_CHANNELS
        || format.getFrameSize() != format.getChannels() * bits / 8
        || Float.isNaN(format.getSampleRate())
        || format.getSampleRate() < 1
        || format.getSampleRate() > MAX_RATE) {
      throw new IllegalArgumentException(
          "sound as %s; convert it: ffmpeg -i FILE -c:a pcm_s16le a.wav".formatted(format));
    }
  }

  private static boolean isFloat(AudioFormat format) {
    return format.getEncoding().equals(AudioFormat.Encoding.PCM_FLOAT);
  }

  private static boolean isSigned(AudioFormat format) {
    return format.getEncoding().equals(AudioFormat.Encoding.PCM_SIGNED);
  }

  private static float[] mono(ByteBuffer data, int length, AudioFormat format) {
    data.order(format.isBigEndian() ? ByteOrder.BIG_ENDIAN : ByteOrder.LITTLE_ENDIAN);
    int channels = format.getChannels();
    int bits = format.getSampleSizeInBits();
    if (isSigned(format) && bits == Short.SIZE) {
      return mono(data.asShortBuffer(), length, channels);
    }
    boolean floats = isFloat(format);
    boolean signed = isSigned(format);
    float[] samples = new float[length];
    for (int i = 0; i < length; i++) {
      double sum = 0;
      for (int channel = 0; channel < channels; channel++) {
        if (floats) {
          sum += requireSound(data.getFloat(), i);
        } else if (signed) {
          sum += readSigned(data, bits / 8) / (double) (1L << (bits - 1));
        } else {
          sum += (data.get() & 0xff) / UNSIGNED_MIDDLE - 1;
        }
      }
      samples[i] = (float) (sum / channels);
    }
    return samples;
  }

  /** Reads the usual samples of 16 bits, several times as fast as the other formats. */
  private static float[] mono(ShortBuffer data, int length, int channels) {
    float[] samples = new float[length];
    for (int channel = 0; channel < channels; channel++) {
      for (int i = 0; i < length; i++) {
        samples[i] += data.get(i * channels + channel);
      }
    }
    float loudest = (float) channels * -Short.MIN_VALUE;
    for (int i = 0; i < length; i++) {
      samples[i] /= loudest;
    }
    return samples;
  }

  private static float requireSound(float sample, int index) {
    if (Float.isNaN(sample) || Math.abs(sample) > MAX_FLOAT_SAMPLE) {
      throw new IllegalArgumentException("a damaged recording: sample " + index + " is " + sample);
    }
    return sample;
  }

  /** A signed number of 1 to 4 bytes in the buffer's order. */
  private static int readSigned(ByteBuffer data, int bytes) {
    int value = 0;
    for (int i = 0; i < bytes; i++) {
      int shift = data.order() == ByteOrder.BIG_ENDIAN ? bytes - 1 - i : i;
      value |= (data.get() & 0xff) << (Byte.SIZE * shift);
    }
    int unused = Integer.SIZE - bytes * Byte.SIZE;
    return value << unused >> unused;
  }
}
