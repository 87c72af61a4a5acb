// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.home;

import static io.rhizome.it.home.TerminalWindow.LIMIT;

import io.rhizome.it.Command;
import io.rhizome.it.wan.WanHost;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A computer on which only the archive is installed. It has its own network, host name, home and
 * temporary directory.
 */
final class HomeMachine {
  private final String name;
  private final WanHost host;
  private final Path home;
  private final Path installation;
  private final List<Process> programs = new ArrayList<>();
  private final List<TerminalWindow> windows = new ArrayList<>();

  /** Creates the machine. Its host name is the name of its home. */
  HomeMachine(WanHost host, Path home, Path installation) throws IOException {
    this.name = home.getFileName().toString();
    this.host = host;
    this.home = home;
    this.installation = installation;
    Files.createDirectories(home.resolve("tmp"));
  }

  WanHost host() {
    return host;
  }

  Path home() {
    return home;
  }

  /**
   * Starts an Ollama at its usual port, with one model.
   *
   * @param engines the directory that {@code .ci/install-engines} filled
   * @param model the name that this Ollama gives to the installed model, whose tag stays 135m
   */
  void startOllama(Path engines, String model) throws IOException {
    Path installed = engines.resolve("models");
    Path own = home.resolve(".ollama/models");
    try (Stream<Path> files = Files.walk(installed)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path link = own.resolve(installed.relativize(file).toString().replace("smol", model));
        Files.createDirectories(link.getParent());
        Files.createSymbolicLink(link, file);
      }
    }
    String ollama = engines.resolve("ollama/bin/ollama").toString();
    programs.add(
        host.start(
            home.resolve("ollama.log"),
            asUser("OLLAMA_NO_CLOUD=1", "OLLAMA_CONTEXT_LENGTH=256", ollama, "serve")));
  }

  /** Types a command into a new terminal. */
  TerminalWindow type(String command) throws IOException {
    Path log = home.resolve("terminal-" + windows.size() + ".log");
    Files.writeString(log, name + "$ " + command + "\n");
    // The second command keeps a shell between the terminal and the first.
    String line = command + "; exit $?";
    Process process =
        host.start(
            log, asUser("script", "--quiet", "--flush", "--return", "-c", line, "/dev/null"));
    programs.add(process);
    TerminalWindow window = new TerminalWindow(process, log);
    windows.add(window);
    return window;
  }

  /** Runs a program without a terminal. Leading words such as {@code A=1} set variables. */
  Command run(String... words) throws IOException, InterruptedException {
    return host.run(LIMIT, asUser(words));
  }

  private List<String> asUser(String... command) {
    List<String> words = new ArrayList<>();
    words.addAll(List.of("unshare", "--uts", "sh", "-c", "hostname \"$0\" && exec \"$@\"", name));
    words.addAll(List.of("env", "-i", "--chdir=" + home, "HOME=" + home));
    words.add("PATH=" + installation.resolve("bin") + ":/usr/bin:/bin");
    // Java takes these two directories from the account, which all machines share. The programs
    // run for too short a time to gain from the optimizing compiler.
    // Without -Xshare, the making of a class archive could outlast the test.
    words.add(
        "RHIZOME_JAVA_OPTS=-Duser.home=%s -Djava.io.tmpdir=%s -XX:TieredStopAtLevel=1 -Xshare:auto -Drhizome.warmUp=false"
            .formatted(home, home.resolve("tmp")));
    words.addAll(List.of(command));
    return words;
  }

  /** Stops all programs and the network. The other machines get no notice. */
  void sleep() throws IOException, InterruptedException {
    host.unplug();
    signal("STOP");
  }

  /** Lets the programs go on, at a new address. */
  void wakeAtNewAddress() throws IOException, InterruptedException {
    host.changeAddress();
    signal("CONT");
  }

  /** Cuts the power. The other machines get no notice. */
  void switchOff() throws IOException, InterruptedException {
    host.unplug();
    killPrograms();
  }

  /** Kills all processes at once. The test bed would miss those whose parent it killed first. */
  void killPrograms() {
    processes().forEach(ProcessHandle::destroyForcibly);
    programs.forEach(program -> program.onExit().join());
  }

  private List<ProcessHandle> processes() {
    return programs.stream()
        .filter(Process::isAlive)
        .flatMap(program -> Stream.concat(Stream.of(program.toHandle()), program.descendants()))
        .toList();
  }

  /**
   * Signals the nodes and the engines. A terminal is left alone, because it stays stopped once it
   * has seen its child stop. The exit status is ignored: a process may have ended meanwhile.
   */
  private void signal(String signal) throws IOException, InterruptedException {
    String ids =
        processes().stream()
            .filter(each -> each.info().command().orElse("").matches(".*/(java|ollama)"))
            .map(each -> Long.toString(each.pid()))
            .collect(Collectors.joining(" "));
    var _ = Command.run(home, LIMIT, List.of("sh", "-c", "kill -" + signal + " " + ids));
  }

  /** Returns the commands and the output of all terminals. */
  String screens() {
    return windows.stream().map(TerminalWindow::screen).collect(Collectors.joining());
  }
}
