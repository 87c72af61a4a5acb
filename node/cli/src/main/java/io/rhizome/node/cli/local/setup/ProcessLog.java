// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.log.CrashFile;
import io.rhizome.node.base.log.NodeLog;
import io.rhizome.node.base.runtime.Version;
import io.rhizome.node.observability.telemetry.LogFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/** Makes the log of this process that of the node which it is about to start. */
final class ProcessLog {
  private ProcessLog() {}

  /** Begins the log in memory. Returns null if somebody else has configured Logback. */
  static @Nullable NodeLog begin(Path data) {
    if (!LogFormat.isDefault()) {
      return null;
    }
    NodeLog log =
        new NodeLog(InstantSource.system(), Version.NUMBER, CrashFile.ofProcess(lastProcess(data)));
    LogFormat.copyTo(log);
    return log;
  }

  /** Returns the id of the process that ran the node before; 0 if it is unknown. */
  private static long lastProcess(Path data) {
    try {
      return DirectoryLock.lastHolder(data).orElse(0);
    } catch (IOException e) {
      return 0;
    }
  }
}
