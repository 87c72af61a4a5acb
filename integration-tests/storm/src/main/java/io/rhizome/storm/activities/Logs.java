// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.activities;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import io.rhizome.simulator.invariants.Invariant;
import io.rhizome.storm.activities.dishonest.Dishonesty;
import io.rhizome.storm.jvm.Host;
import io.rhizome.storm.stage.Activity;
import io.rhizome.storm.stage.Stage;
import io.rhizome.storm.world.MeshNode;
import java.util.HashSet;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks that no node logs an error or a stack trace that no fault explains. */
public final class Logs implements Activity {
  private static final Pattern OF_DISK =
      Pattern.compile("No space left on device|Read-only file system|bytes are free for");

  private static final Pattern OF_RECOVERY =
      Pattern.compile("made this node the only voter|another node recovered policy");

  /**
   * gRPC's report of a channel that was never closed. The nodes share its list, so one would report
   * the channels of another that was killed, and at a time that the collector chooses.
   */
  private static final String ORPHANS = "io.grpc.internal.ManagedChannelOrphanWrapper";

  private final Stage stage;
  private final Set<String> reported = new HashSet<>();

  public Logs(Stage stage) {
    this.stage = stage;
    stage.world().journal().onWarning(this::judge);
  }

  private void judge(ILoggingEvent event) {
    if ((event.getLevel().equals(Level.WARN) && event.getThrowableProxy() == null)
        || event.getLoggerName().equals(ORPHANS)) {
      return;
    }
    String text =
        event.getFormattedMessage()
            + (event.getThrowableProxy() == null
                ? ""
                : "\n" + ThrowableProxyUtil.asString(event.getThrowableProxy()));
    for (MeshNode node : stage.members()) {
      if (node.host().equals(Host.current())
          && !isExplained(node, text)
          && reported.add(event.getMessage())) {
        stage
            .world()
            .violation(
                Invariant.EXPLAINED_ERRORS.text(),
                node
                    + " "
                    + event.getLevel()
                    + " "
                    + String.join("\n", text.lines().limit(4).toList()));
      }
    }
  }

  private boolean isExplained(MeshNode node, String text) {
    if (text.startsWith("this node refused policy")) {
      return Dishonesty.hasStruck(stage);
    }
    if (OF_RECOVERY.matcher(text).find()) {
      return stage.outages().stream().anyMatch(outage -> outage.kind().equals("recovery"));
    }
    return OF_DISK.matcher(text).find()
        && stage.outagesSince(stage.world().now()).stream()
            .anyMatch(outage -> outage.kind().equals("disk") && outage.victims().contains(node));
  }
}
