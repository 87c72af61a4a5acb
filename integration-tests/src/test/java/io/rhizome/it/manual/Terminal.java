// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.it.NodeProcess;
import io.rhizome.it.wan.WanHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * A user's shell on a host of the test bed, which keeps its variables and jobs between commands.
 * Closing the bed kills the shell and its jobs.
 */
final class Terminal {
  /** The commands that print "ready:" and keep running. {@code connect} counts as a node here. */
  static final Pattern STARTS_NODE = Pattern.compile("\\brhizome (up|join|connect)\\b");

  private static final Duration LIMIT = Duration.ofMinutes(5);
  private static final Pattern EXIT_STATUS = Pattern.compile("\\[exit (\\d+)]");
  private static final Pattern READY = Pattern.compile("ready: (node |http)");

  private final String prompt;
  private final Path screen;
  private final Process shell;
  private int startedNodes;

  /** The length of the screen that the test's output has. */
  private int shownChars;

  /** Starts the shell in its home directory, without the variables of this process but PATH. */
  Terminal(WanHost host, Path home) throws IOException {
    List<String> words = new ArrayList<>(List.of("env", "-i", "--chdir=" + home, "HOME=" + home));
    words.add("PATH=" + System.getenv("PATH"));
    words.add("JAVA_HOME=" + System.getProperty("java.home"));
    words.add("ORT_DISABLE_TELEMETRY=1");
    NodeProcess.QUICK_JIT.forEach((name, value) -> words.add(name + "=" + value));
    words.addAll(List.of("bash", "--norc", "-o", "pipefail"));
    prompt = host.name() + "$ ";
    screen = Files.createFile(home.resolve("screen-" + host.name() + ".log"));
    shell = host.start(screen, words);
  }

  /**
   * Runs a command, requires it to succeed, and returns what was printed meanwhile. A command in
   * the foreground first waits until the nodes in the background have printed "ready:".
   */
  String type(String command) throws IOException {
    if (!command.endsWith("&")) {
      awaitNodes();
    } else if (STARTS_NODE.matcher(command).find()) {
      startedNodes++;
    }
    int start = screen().length();
    System.out.println(screen().substring(shownChars, start) + prompt + command);
    // Without the redirection, a program that reads its input would take the lines that follow.
    shell
        .getOutputStream()
        .write(("{ " + command + "\n} </dev/null\necho \"[exit $?]\"\n").getBytes(UTF_8));
    shell.getOutputStream().flush();
    awaitMatches(start, EXIT_STATUS, 1);
    String printed = screen().substring(start);
    System.out.print(printed);
    shownChars = start + printed.length();
    Matcher status = EXIT_STATUS.matcher(printed);
    assertThat(status.find() ? status.group(1) : "")
        .as("the exit status of: %s%n%s", command, printed)
        .isEqualTo("0");
    return printed;
  }

  void awaitNodes() {
    awaitMatches(0, READY, startedNodes);
  }

  /** Runs a command again and again, until its output has the pattern. */
  void repeatUntil(String command, Pattern pattern) {
    Awaitility.await(command)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofSeconds(1))
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(type(command)).containsPattern(pattern));
  }

  private void awaitMatches(int start, Pattern pattern, int count) {
    Awaitility.await()
        .pollDelay(Duration.ZERO)
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(pattern.matcher(screen().substring(start)).results().count())
                .as("matches of '%s' in:%n%s", pattern, screen())
                .isGreaterThanOrEqualTo(count));
  }

  /** Returns all output. A process may be half-way through a character, so decoding is lenient. */
  private String screen() throws IOException {
    return new String(Files.readAllBytes(screen), UTF_8);
  }
}
