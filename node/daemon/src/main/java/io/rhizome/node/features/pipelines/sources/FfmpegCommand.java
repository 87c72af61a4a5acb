// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.pipelines.sources;

import io.rhizome.node.core.resources.PipelineSpec.Video;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The invocation of {@code ffmpeg} that turns a video into a stream of JPEG images.
 *
 * <p>A camera's address goes through standard input, as a playlist of one entry, so no process list
 * shows its password. Such a process may open only TCP connections. A file's process may open only
 * files, and no playlist.
 */
final class FfmpegCommand {
  private static final String CAMERA_INPUT =
      "-protocol_whitelist pipe,tcp,tls -format_whitelist concat,rtsp,mpegts -analyzeduration 1 -fpsprobesize 0 -f concat -safe 0 -i pipe:0";

  private static final String FILE_INPUT =
      "-protocol_whitelist file -format_whitelist mov,matroska,avi,mpegts,flv,h264,hevc,mjpeg -i";

  private static final String OUTPUT =
      "-fps_mode passthrough -enc_time_base 1 -threads 1 -pix_fmt yuvj420p -q:v 4 -flush_packets 1 -f mpjpeg pipe:1";

  private final Video video;
  private final String password;

  /** Creates a command; the password is empty if there is none. */
  FfmpegCommand(Video video, String password) {
    this.video = video;
    this.password = password;
  }

  /** Returns the program and its arguments. A file's name is resolved in {@code videos}. */
  List<String> arguments(Path videos) {
    List<String> words =
        new ArrayList<>(split("ffmpeg -nostdin -v error -threads 1 -filter_threads 1"));
    if (video.camera() != null) {
      words.addAll(split(CAMERA_INPUT));
    } else {
      words.addAll(split(video.loop() ? "-re -stream_loop -1 " + FILE_INPUT : FILE_INPUT));
      words.add("file:" + videos.resolve(video.file()));
    }
    words.addAll(List.of("-map", "0:v:0", "-vf", filters()));
    words.addAll(split(OUTPUT));
    return words;
  }

  /**
   * Takes the first frame of each period. The filter {@code fps} would hold each frame back until
   * the next comes, and repeat frames after a gap.
   */
  private String filters() {
    return String.format(
        Locale.ROOT,
        "select='isnan(prev_selected_t)+not(eq(floor(t*%1$s+0.001),floor(prev_selected_t*%1$s+0.001)))',setpts=N/TB,scale='min(%2$d,iw)':-1",
        video.fps(),
        video.width());
  }

  /** Returns the text for the standard input of the process. */
  String standardInput() {
    URI camera = video.camera();
    if (camera == null) {
      return "";
    }
    String user = video.login().username();
    String login = user.isEmpty() ? "" : encode(user) + ":" + encode(password) + "@";
    String[] schemeAndRest = camera.toASCIIString().split("//", 2);
    String rest = schemeAndRest[1].replace("'", "%27").replace("$PASSWORD", encode(password));
    return """
      ffconcat version 1.0
      file '%s'
      option rtsp_transport tcp
      option allowed_media_types video
      option timeout 5000000
      option analyzeduration 500000
      option fpsprobesize 0
      """
        .formatted(schemeAndRest[0] + "//" + login + rest);
  }

  /** Returns a line of the process's errors without addresses, passwords and its log's prefix. */
  String redact(String line) {
    String text =
        line.replaceAll("'?rtsps?://\\S*", "the camera").replaceAll("^\\[[^]]*] |^pipe:0: ", "");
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
