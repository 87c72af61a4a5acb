// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sources;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.policy.resources.PipelineSpec;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class FfmpegCommandTest {
  private static FfmpegCommand camera(String url) {
    PipelineSpec.Login login = new PipelineSpec.Login("me", "secret");
    return new FfmpegCommand(
        new PipelineSpec.Video(
            URI.create(url),
            login,
            new PipelineSpec.CameraTrust(null, "", ""),
            "",
            false,
            5,
            640,
            0,
            "",
            false),
        "p'w @1",
        Decoding.ONE_THREAD,
        null);
  }

  @Test
  void theAddressGoesOnlyToStandardInputAndCannotEndItsQuotes() {
    FfmpegCommand command = camera("rtsp://cam:554/a'b?pwd=$PASSWORD");

    assertThat(String.join(" ", command.arguments(Path.of("videos"))))
        .doesNotContain("cam:554", "p%27w")
        .contains("-protocol_whitelist pipe,tcp,tls ");
    assertThat(command.standardInput())
        .contains("file 'rtsp://me:p%27w%20%401@cam:554/a%27b?pwd=p%27w%20%401'\n");
  }

  @Test
  void errorsLoseTheAddressAndThePassword() {
    FfmpegCommand command = camera("rtsp://cam/1");

    // The first line is as ffmpeg 5.1 writes it.
    assertThat(
            command.redact(
                "[concat @ 0x55f53a6aea40] [error] Impossible to open 'rtsp://me:p%27w%20%401@cam/1'"))
        .isEqualTo("Impossible to open the camera");
    assertThat(command.redact("p'w @1 or p%27w%20%401")).isEqualTo("*** or ***");
  }
}
