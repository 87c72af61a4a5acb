// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.client.calls.NodeClient;
import io.rhizome.node.base.config.NodeConfig;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;

/**
 * Controls the systemd unit of a node.
 *
 * @param ofUser true for a unit of this user's manager, false for one of the system's
 */
record SystemdUnit(String name, boolean ofUser) {
  /** The directory that exists only if systemd has booted the machine; see sd_booted(3). */
  static final Path BOOTED = Path.of("/run/systemd/system");

  /** Allows for the first start on a small machine. */
  private static final Duration START_LIMIT = Duration.ofMinutes(3);

  private static final long POLL_MILLIS = 500;

  /** Enables the unit for every boot, starts it anew, and waits until its node serves. */
  void start(Path settings, SortedMap<String, String> flags)
      throws IOException, InterruptedException {
    // The client reads the node's files before systemd gives them to the unit's user.
    try (NodeClient client =
        HealthCommand.local(NodeConfig.load(settings, System.getenv(), flags))) {
      systemctl("enable", name);
      systemctl("restart", name);
      long end = System.nanoTime() + START_LIMIT.toNanos();
      while (!HealthCommand.isServing(client)) {
        if (!property("SubState").equals("running") || System.nanoTime() - end > 0) {
          throw new IOException(
              "the node is set up, but does not serve; read why with `%s`, correct %s, and run `%s`"
                  .formatted(logCommand(), settings, command("restart")));
        }
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    }
  }

  String logCommand() {
    return "journalctl " + (ofUser ? "--user-unit " : "-u ") + name;
  }

  /** Returns the command line that applies a verb to the unit, for messages. */
  String command(String verb) {
    return "systemctl " + (ofUser ? "--user " : "") + verb + " " + name;
  }

  String property(String property) throws IOException, InterruptedException {
    return systemctl("show", "--value", "--property", property, name);
  }

  String systemctl(String... args) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(ofUser ? List.of("systemctl", "--user") : List.of("systemctl"));
    command.addAll(List.of(args));
    return run(command);
  }

  /** Runs a program of systemd, and returns its output. */
  static String run(List<String> command) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output =
        new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
    if (process.waitFor() != 0) {
      throw new IOException(String.join(" ", command) + " failed: " + output);
    }
    return output;
  }
}
