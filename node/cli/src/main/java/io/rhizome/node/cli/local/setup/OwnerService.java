// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.node.base.config.DirectoryLock;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.store.DurableFiles;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The systemd service that runs a plain {@code rhizome up}, or {@code connect}, as the machine's
 * owner. The node and its keys stay in their place, so the owner's commands still find them.
 *
 * @param root true if the owner is root, whose unit belongs to the system's manager
 */
record OwnerService(String name, boolean root, Map<String, String> environment) {
  /** Creates the service of the node. */
  OwnerService(boolean root, Map<String, String> environment) {
    this("rhizome", root, environment);
  }

  /** The variables that decide which node runs, whom it trusts, and how it uses GPUs. */
  private static final Pattern KEPT =
      Pattern.compile(
          "HOME|PATH|JAVA_HOME|XDG_(DATA|STATE)_HOME|DJL_CACHE_DIR|OLLAMA_HOST"
              + "|RHIZOME_(?!(API_KEY|CA|NODE|OPERATOR_KEY)$)\\w+"
              + "|(?i:(https?|all|no)_proxy)|SSL_CERT_(FILE|DIR)|REQUESTS_CA_BUNDLE"
              + "|LD_LIBRARY_PATH|PYTORCH_LIBRARY_PATH|(LLAMA_ARG|GGML|CUDA|HIP|ROCR|HSA|VK|ORT)_\\w+");

  static OwnerService ofThisUser() {
    return new OwnerService(Files.isWritable(SystemdUnit.BOOTED), System.getenv());
  }

  SystemdUnit unit() {
    return new SystemdUnit(name, !root);
  }

  /** Fails unless this process could start the service. */
  void requireAvailable() throws IOException, InterruptedException {
    if (!Files.isDirectory(SystemdUnit.BOOTED)) {
      throw new ConfigException(
          "--service needs systemd, which does not run here; leave it out to run the command in this terminal");
    }
    if (root && !environment.getOrDefault("SUDO_USER", "root").equals("root")) {
      throw new ConfigException(
          "run this without sudo: the service runs as you, so that your commands find the node and its keys");
    }
    try {
      var _ = unit().property("LoadState");
    } catch (IOException e) {
      throw new ConfigException(
          "--service needs your own systemd manager; log in as this user directly, not by su: "
              + e.getMessage(),
          e);
    }
  }

  /** Installs the service, and returns when its node serves. The flags apply to each start. */
  void start(Path settings, SortedMap<String, String> flags, PrintWriter out)
      throws IOException, InterruptedException {
    SystemdUnit unit = unit();
    if (DirectoryLock.isHeld(NodeConfig.load(settings, environment, flags).data())
        && !unit.property("SubState").equals("running")) {
      throw new ConfigException(
          "the node runs already; stop it with Ctrl-C, and run `rhizome up --service`");
    }
    install(text(launcher(), flags));
    unit.start(settings, flags);
    announce(out);
  }

  void install(String unitFile) throws IOException, InterruptedException {
    Files.createDirectories(file().resolveSibling(""));
    // The variables may hold a proxy's password.
    DurableFiles.replacePrivate(file(), unitFile);
    unit().systemctl("daemon-reload");
  }

  /** Tells the owner of the started service. */
  void announce(PrintWriter out) throws InterruptedException {
    out.println("the service " + name + " runs, and starts " + enableAtBoot());
    out.println("read its log with: " + unit().logCommand());
    out.println("end it with: " + unit().command("disable --now"));
  }

  boolean isInstalled() {
    return Files.exists(file());
  }

  /** Stops the service, and deletes its unit file. */
  void remove() throws IOException, InterruptedException {
    if (Files.isDirectory(SystemdUnit.BOOTED)) {
      unit().systemctl("disable", "--now", name);
    }
    Files.delete(file());
  }

  /** Keeps the user's manager running without a login. Returns when the service starts. */
  private String enableAtBoot() throws InterruptedException {
    try {
      if (!root) {
        SystemdUnit.run(List.of("loginctl", "--no-ask-password", "enable-linger"));
      }
      return "at every boot";
    } catch (IOException e) {
      return "when you log in; for every boot, run: sudo loginctl enable-linger "
          + System.getProperty("user.name");
    }
  }

  Path file() {
    String home = environment.getOrDefault("HOME", System.getProperty("user.home"));
    String config = environment.getOrDefault("XDG_CONFIG_HOME", "");
    return root
        ? Path.of("/etc/systemd/system", name + ".service")
        : Path.of(config.isEmpty() ? home + "/.config" : config, "systemd/user", name + ".service");
  }

  /** Returns the launcher of this installation, whose jars are in {@code lib}. */
  static Path launcher() {
    String jar = OwnerService.class.getProtectionDomain().getCodeSource().getLocation().toString();
    return Path.of(URI.create(jar)).resolveSibling("../bin/rhizome").normalize();
  }

  /** Returns the unit file of the node. */
  String text(Path launcher, SortedMap<String, String> flags) {
    List<String> arguments = new ArrayList<>();
    flags.forEach((key, value) -> arguments.addAll(List.of("--set", key + "=" + value)));
    return text(launcher, "up", "node", arguments);
  }

  /** Returns a unit file. Its limits are explained in {@code rhizome@.service}. */
  String text(Path launcher, String command, String role, List<String> arguments) {
    StringBuilder start = new StringBuilder(quote(launcher.toString()) + " " + command);
    for (String word : arguments) {
      // Only in arguments does systemd expand a dollar sign.
      start.append(" ").append(word.matches("--[a-z-]+") ? word : quote(word).replace("$", "$$"));
    }
    StringBuilder variables = new StringBuilder();
    new TreeMap<>(environment)
        .forEach((variable, value) -> {
          if (KEPT.matcher(variable).matches()) {
            variables.append("Environment=" + quote(variable + "=" + value) + "\n");
          }
        });
    return """
    # Written by `rhizome %s --service`, which replaces this file.
    [Unit]
    Description=Rhizome %s
    Wants=network-online.target
    After=network-online.target

    [Service]
    ExecStart=%s
    WorkingDirectory=/
    %sUMask=0077
    LimitNOFILE=65536
    LimitCORE=0
    # Java ends with this status after SIGTERM.
    SuccessExitStatus=143
    Restart=on-failure
    RestartSec=2s
    TimeoutStopSec=20s
    KillMode=mixed
    OOMPolicy=continue
    NoNewPrivileges=yes

    [Install]
    WantedBy=%s.target
    """
        .formatted(command, role, start, variables, root ? "multi-user" : "default");
  }

  /** Quotes a word as systemd.syntax(7) describes, and escapes the specifiers of units. */
  private static String quote(String word) {
    return "\""
        + word.replaceAll("[\\\\\"]", "\\\\$0")
            .replace("\n", "\\n")
            .replace("\r", "\\r")
            .replace("%", "%%")
        + "\"";
  }
}
