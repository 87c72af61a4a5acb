// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import io.rhizome.node.policy.resources.PipelineSpec.Video;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The invocation of {@code ffmpeg} that turns a video into raw frames. The pixels go to standard
 * output, and their description to the log, which {@link FfmpegLog} reads.
 *
 * <p>A camera's address goes through standard input, as a playlist of one entry, so no process list
 * shows its password. Such a process may open only TCP connections. A file's process may open only
 * files, and no playlist.
 */
final class FfmpegCommand {
  private static final String PROGRAM =
      "ffmpeg -nostdin -hide_banner -nostats -v repeat+level+info -filter_threads 1";

  private static final String CAMERA_INPUT =
      "-format_whitelist concat,rtsp,mpegts -analyzeduration 1 -fpsprobesize 0 -f concat -safe 0 -i pipe:0";

  /**
   * By default, ffmpeg closes the gaps of more than 10 s in MPEG-TS. This keeps those of up to 12
   * hours.
   */
  private static final String FILE_INPUT =
      "-dts_delta_threshold 43200 -protocol_whitelist file -format_whitelist mov,matroska,avi,mpegts,flv,h264,hevc,mjpeg,jpeg_pipe -i";

  /** Without {@code -noautoscale}, all frames would be stretched to the size of the first. */
  private static final String OUTPUT =
      "-map_metadata -1 -map_chapters -1 -noautoscale -fps_mode passthrough -threads 1 -flush_packets 1 -f rawvideo pipe:1";

  private final Video video;
  private final String password;
  private final Decoding decoding;
  private final @Nullable String relay;

  /**
   * Creates a command.
   *
   * @param password empty if there is none
   * @param relay the host and port of the camera's {@link CameraRelay}; null to connect directly
   */
  FfmpegCommand(Video video, String password, Decoding decoding, @Nullable String relay) {
    this.video = video;
    this.password = password;
    this.decoding = decoding;
    this.relay = relay;
  }

  Decoding decoding() {
    return decoding;
  }

  /** Returns the program and its arguments. A file's name is resolved in {@code videos}. */
  List<String> arguments(Path videos) {
    List<String> words = new ArrayList<>(split(PROGRAM + " -threads " + decoding.threads()));
    if (decoding == Decoding.HARDWARE) {
      words.addAll(split("-hwaccel auto"));
    } else if (decoding == Decoding.NAMED) {
      words.addAll(List.of("-c:v", video.decoder()));
    }
    if (video.camera() != null) {
      words.addAll(List.of("-protocol_whitelist", relay == null ? "pipe,tcp,tls" : "pipe,tcp"));
      words.addAll(split(CAMERA_INPUT));
    } else {
      words.addAll(split(video.loop() ? "-stream_loop -1 " + FILE_INPUT : FILE_INPUT));
      words.add("file:" + videos.resolve(video.file()));
    }
    words.addAll(List.of("-map", "0:v:0", "-vf", filters()));
    words.addAll(split(OUTPUT));
    return words;
  }

  /**
   * Logs each decoded frame, takes the first of each period, and logs it again at its final size.
   * The aspect ratios 0 and 1 tell the two lines apart. The filter {@code fps} would hold each
   * frame back until the next comes, and repeat frames after a gap.
   */
  private String filters() {
    return String.join(
        ",",
        "sidedata=delete,settb=AVTB,setsar=0,showinfo=checksum=0",
        String.format(
            Locale.ROOT,
            "select='isnan(prev_selected_t)+not(eq(floor(t*%1$s+0.001),floor(prev_selected_t*%1$s+0.001)))'",
            video.fps()),
        geometry(),
        "setsar=1,showinfo=checksum=0");
  }

  private String geometry() {
    String formats = ",format=yuv420p|yuvj420p";
    String level = "scale='min(" + video.width() + ",iw)':-1" + formats;
    String sideways = "scale=-1:'min(" + video.width() + ",ih)'" + formats;
    return switch (video.rotate()) {
      case 90 -> sideways + ",transpose=clock";
      case 180 -> level + ",hflip,vflip";
      case 270 -> sideways + ",transpose=cclock";
      default -> level;
    };
  }

  /**
   * Returns the text for the standard input of the process. The queue for reordering stays empty
   * over TCP, but ffmpeg reports lost packets only if it has one. Release 9 verifies certificates
   * by default, and earlier ones ignore that option.
   */
  String standardInput() {
    URI camera = video.camera();
    if (camera == null) {
      return "";
    }
    String user = video.login().username();
    String login = user.isEmpty() ? "" : encode(user) + ":" + encode(password) + "@";
    String server = camera.getRawAuthority();
    String path = camera.toASCIIString().substring((camera.getScheme() + "://" + server).length());
    return """
    ffconcat version 1.0
    file '%s://%s%s%s'
    option rtsp_transport tcp
    option allowed_media_types video
    option timeout 5000000
    option analyzeduration 500000
    option fpsprobesize 0
    option reorder_queue_size 2
    option tls_verify 0
    """
        .formatted(
            relay == null ? camera.getScheme() : "rtsp",
            login,
            relay == null ? server : relay,
            path.replace("'", "%27").replace("$PASSWORD", encode(password)));
  }

  /** Returns a line of the process's errors without addresses, passwords and its log's prefix. */
  String redact(String line) {
    String text =
        line.replaceAll("'?rtsps?://\\S*", "the camera")
            .replaceAll("^(\\[[^]]*] )*(pipe:0: )?", "");
    return password.isEmpty()
        ? text
        : text.replace(encode(password), "***").replace(password, "***");
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }

  private static List<String> split(String words) {
    return List.of(words.split(" "));
  }
}
