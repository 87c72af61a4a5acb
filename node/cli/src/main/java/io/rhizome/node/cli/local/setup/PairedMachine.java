// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.setup;

import io.rhizome.gossip.Endpoint;
import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.options.UserMesh;
import io.rhizome.node.policy.join.JoinClient;
import io.rhizome.store.DurableFiles;
import io.rhizome.store.platform.DirectoryEntries;
import io.rhizome.text.ConfigException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A machine that joins by a code. It gets its node in the same place, and with the same settings,
 * as the machine whose {@link FirstRun} founded the mesh.
 */
public record PairedMachine(UserMesh mesh, PrintWriter out) {
  /** The most machines with one host name that get a number without being asked. */
  private static final int MAX_NAMESAKES = 50;

  /** Has a mesh enroll a node. */
  @FunctionalInterface
  public interface Enrollment {
    /** Asks under this name, and stores the node's key and the mesh's members in the directory. */
    Enrolled request(Path directory, String name) throws IOException, InterruptedException;
  }

  /**
   * The result of an enrollment.
   *
   * @param seed the address at which the mesh answered
   * @param seeds the addresses for the node's settings
   * @param allowsUpgrades true if the enrolling node takes upgrades from the mesh
   */
  public record Enrolled(Endpoint seed, List<Endpoint> seeds, boolean allowsUpgrades) {}

  public static PairedMachine ofThisUser(PrintWriter out) {
    return new PairedMachine(UserMesh.ofThisUser(), out);
  }

  /** Fails if this machine has its node already. Call it before a code is spent. */
  public void requireVacant() {
    if (Files.exists(mesh.directory())) {
      throw new ConfigException(
          "this machine has a node already, in %s; start it with `rhizome up`, or run `rhizome leave` before you join another mesh"
              .formatted(mesh.directory()));
    }
  }

  /**
   * Joins a mesh. The node is made in another directory, so that a failure leaves no half of it. A
   * later try uses the same key, which the mesh may have enrolled already.
   *
   * @param name empty for the host's name, which gets a number if it is taken
   * @param host the address to advertise; empty for the machine's current one
   * @param ports the values of {@code api.port}, {@code http.port} and {@code mesh.port} that the
   *     user chose
   */
  public void join(String name, String host, Map<String, String> ports, Enrollment enrollment)
      throws IOException, InterruptedException {
    requireVacant();
    UserMesh draft = new UserMesh(mesh.directory().resolveSibling("joining"));
    Path directory = Files.createDirectories(draft.settings().resolveSibling(""));
    String wanted = name.isEmpty() ? MachineName.ofThisHost() : name;
    for (int number = 1; ; number++) {
      String tried = number == 1 ? wanted : wanted + "-" + number;
      Enrolled enrolled;
      try {
        enrolled = enrollment.request(directory, tried);
      } catch (JoinClient.RefusedException e) {
        if (e.isNameTaken() && name.isEmpty() && number < MAX_NAMESAKES) {
          continue;
        }
        throw e;
      }
      NodeYaml yaml =
          new NodeYaml(
              tried,
              "",
              "",
              JoinBinding.choose(
                      host.isEmpty() ? "" : NodeConfig.Listen.parseAdvertised(host, 1).host(),
                      enrolled.seed(),
                      false)
                  .mesh(),
              NodeYaml.PAIRED,
              host,
              FreePorts.choose(ports, FreePorts.USUAL.with(ports)),
              enrolled.seeds(),
              enrolled.allowsUpgrades());
      DurableFiles.replacePrivate(draft.settings(), yaml.text());
      DirectoryEntries.move(draft.directory(), mesh.directory(), StandardCopyOption.ATOMIC_MOVE);
      out.println("joined as " + tried + "; after a restart of this machine, run: rhizome up");
      return;
    }
  }

  /** Runs the node as a plain {@code rhizome up} does, until a signal ends the process. */
  public int run() throws Exception {
    return UpCommand.run(new FirstRun(mesh, out), new TreeMap<>());
  }

  /** Fails unless {@link #runAsService} can work. Call it before a code is spent. */
  public void requireService() throws IOException, InterruptedException {
    OwnerService.ofThisUser().requireAvailable();
  }

  /** Starts the node as a service, now and at every boot. */
  public int runAsService() throws IOException, InterruptedException {
    OwnerService.ofThisUser().start(mesh.settings(), new TreeMap<>(), out);
    return 0;
  }
}
