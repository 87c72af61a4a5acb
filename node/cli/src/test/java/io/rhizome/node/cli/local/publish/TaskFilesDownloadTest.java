// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.runtime.NodeRuntime;
import io.rhizome.node.models.hub.HubClient;
import io.rhizome.node.models.hub.HubSnapshot;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TaskFilesDownloadTest {
  @TempDir Path folder;

  @Test
  void anOriginalWhoseNameCannotBeReadDoesNotStopThePull() throws Exception {
    Files.writeString(folder.resolve("config.json"), "{\"architectures\":[\"ViTForCTC\"]}");
    HubClient hub =
        HubClient.of(
            Map.of("HF_ENDPOINT", "http://127.0.0.1:1", "HF_HUB_DISABLE_IMPLICIT_TOKEN", "1"),
            "",
            new OutboundHttp(Map.of(), NodeRuntime.system()),
            InstantSource.system(),
            Thread::sleep,
            wait -> {});
    StringWriter err = new StringWriter();

    new TaskFilesDownload(hub, folder, new PrintWriter(err))
        .fetch(new HubSnapshot("acme/net", "c0", "", "", "no repository", List.of()));

    assertThat(err.toString()).contains("original").contains("hf://no repository");
  }
}
