// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.executor.image.YuvColours;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Reads the log of a {@link FfmpegCommand}, which describes the frames and their faults. It has no
 * thread and no IO. Thread-safe.
 *
 * <p>A frame is whole if a key frame has come since the last damage. The decoder runs ahead of the
 * filters that log the frames, so a message of damage may concern any of the next few frames. None
 * of those counts as the healing key frame.
 *
 * <p>Threads of ffmpeg write into each other's lines, so no pattern relies on the start of a line.
 * The patterns were checked with the releases 5.1 and 9.0.
 */
final class FfmpegLog {
  /** The frames that wait between the decoder and the filters, and those held for reordering. */
  private static final int QUEUED_FRAMES = 12;

  /** The first errors have the cause, and the last ones its effect. */
  private static final int FIRST_ERRORS = 2;

  private static final int MAX_ERRORS = 4;
  private static final int END_CHARS = 28;
  private static final int MAX_LINE_CHARS = 200;

  private static final Pattern FRAME =
      Pattern.compile(
          "n: *(\\d+) pts: *(-?\\d{1,18}|NOPTS) .*? sar:([01])/1 s:(\\d{1,5})x(\\d{1,5}) .*?iskey:([01]) type:(.)");

  /**
   * The ends of the lines that come for each frame, unless another message was written into them.
   */
  private static final Pattern ROUTINE =
      Pattern.compile(" (type:. ?|color_trc:[\\w-]+|alpha_mode:\\w+)$");

  private static final Pattern OUTPUT =
      Pattern.compile("Video: rawvideo.*?, (yuvj?420p)(\\([^)]*)?");

  /** Many cameras cause other errors all the time, as with their private SEI or APP fields. */
  private static final Pattern DAMAGE =
      Pattern.compile(
          "corrupt decoded frame|concealing \\d+ DC|error while decoding MB|RTP: missed \\d+ packets"
              + "|cu_qp_delta|CABAC_MAX_BIN|error y=\\d|error count: ");

  /** A decoder also says these when it joins a stream between two key frames. */
  private static final Pattern MISSING_REFERENCE =
      Pattern.compile(
          "Could not find ref with POC|Error constructing the frame RPS|Missing reference picture"
              + "|decode_slice_header error|Error parsing NAL unit|Skipping invalid undecodable NALU");

  private static final Pattern REFUSAL =
      Pattern.compile("failed: 40[13]\\b|Server returned 40[13]\\b");
  private static final Pattern ERROR = Pattern.compile("\\[(error|fatal|panic)] ");

  /**
   * ffmpeg looks a named decoder up before it opens the input, and opens the decoder afterwards.
   */
  private static final Pattern DECODER_REACHED =
      Pattern.compile("Unknown decoder|Invalid decoder type|Input #0");

  /** ffmpeg tries each kind of hardware decoder, and goes on without those that do not open. */
  private static final Pattern HARDWARE_TRIAL =
      Pattern.compile("AVHWDeviceContext|Device creation failed|\\[(CUDA|VAAPI|VDPAU|Vulkan) @");

  /**
   * The description of the next frame on standard output.
   *
   * @param stampMicros the time stamp; null if the stream gives none
   * @param restarted true for the first frame of the filters, which restart if the size changes
   */
  record Header(
      @Nullable Long stampMicros, int width, int height, boolean whole, boolean restarted) {}

  private final int framesAhead;
  private final UnaryOperator<String> redact;
  private final Consumer<Header> onFrame;
  private final List<String> errors = new ArrayList<>();

  /** The frames that were logged before their colours. */
  private final List<Header> early = new ArrayList<>();

  private @Nullable YuvColours colours;
  private boolean decoding;
  private boolean sawKeyFrame;
  private boolean whole;
  private long doubtfulFrames;
  private boolean refused;
  private boolean hardware;
  private boolean reachedDecoder;

  /**
   * Creates a reader that calls {@code onFrame} once for each frame, after {@link #colours} are
   * known.
   */
  FfmpegLog(int threads, UnaryOperator<String> redact, Consumer<Header> onFrame) {
    this.framesAhead = QUEUED_FRAMES + threads;
    this.redact = redact;
    this.onFrame = onFrame;
  }

  synchronized void onLine(String line) {
    if (decoding && line.contains(" iskey:")) {
      readFrame(FRAME.matcher(line));
    }
    if (ROUTINE
        .matcher(line)
        .region(Math.max(0, line.length() - END_CHARS), line.length())
        .find()) {
      return;
    }
    // Before this line, ffmpeg prints the input's own texts, and decodes a few frames on trial.
    decoding |= line.endsWith("Stream mapping:");
    reachedDecoder |= DECODER_REACHED.matcher(line).find();
    hardware |= line.contains("Using auto hwaccel type");
    if (decoding && colours == null) {
      readColours(OUTPUT.matcher(line));
    }
    if (decoding
        && (DAMAGE.matcher(line).find()
            || (sawKeyFrame && MISSING_REFERENCE.matcher(line).find()))) {
      whole = false;
      doubtfulFrames = framesAhead;
    }
    if (ERROR.matcher(line).find() && !HARDWARE_TRIAL.matcher(line).find()) {
      refused |= REFUSAL.matcher(line).find();
      addError(redact.apply(line).strip());
    }
  }

  private void readFrame(Matcher frame) {
    if (!frame.find()) {
      return;
    }
    if (frame.group(3).equals("0")) {
      // Some cameras mark no frame as a key frame.
      boolean key = frame.group(6).equals("1") || frame.group(7).equals("I");
      sawKeyFrame |= key;
      whole |= key && doubtfulFrames <= 0;
      doubtfulFrames--;
      return;
    }
    Header header =
        new Header(
            frame.group(2).equals("NOPTS") ? null : Long.valueOf(frame.group(2)),
            Integer.parseInt(frame.group(4)),
            Integer.parseInt(frame.group(5)),
            whole,
            frame.group(1).equals("0"));
    if (colours == null) {
      early.add(header);
    } else {
      onFrame.accept(header);
    }
  }

  /** Reads a text such as {@code yuv420p(tv, bt709/bt709/unknown, progressive)}. */
  private void readColours(Matcher output) {
    if (output.find()) {
      String details = String.valueOf(output.group(2));
      colours =
          YuvColours.of(
              details.matches("\\((\\w+, )?bt709.*"),
              output.group(1).equals("yuvj420p") || details.startsWith("(pc"));
      early.forEach(onFrame);
      early.clear();
    }
  }

  private void addError(String error) {
    String brief = error.substring(0, Math.min(error.length(), MAX_LINE_CHARS));
    if (!errors.contains(brief)) {
      errors.add(brief);
      if (errors.size() > MAX_ERRORS) {
        errors.remove(FIRST_ERRORS);
      }
    }
  }

  synchronized YuvColours colours() {
    return colours == null ? YuvColours.BT601_LIMITED : colours;
  }

  synchronized boolean usesHardware() {
    return hardware;
  }

  /** False if the process could not open its input, so that the decoder is not to blame. */
  synchronized boolean hasReachedDecoder() {
    return reachedDecoder;
  }

  /** True if the camera has answered with 401 or 403. */
  synchronized boolean wasRefused() {
    return refused;
  }

  /** Explains why the process has failed. */
  synchronized IOException failure() {
    String text = String.join("; ", errors);
    if (text.contains("Unrecognized option")) {
      return new IOException("this node's ffmpeg is too old; install release 5.1 or newer");
    }
    return new IOException(errors.isEmpty() ? "ffmpeg was stopped" : "ffmpeg: " + text);
  }
}
