// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import io.rhizome.gossip.NodeId;
import io.rhizome.node.keys.Identity;
import io.rhizome.storm.disk.VirtualDisk;
import io.rhizome.storm.jvm.Host;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A node of a {@link Mesh}: its host, its disk, and the process of {@code rhizome up}. */
public final class MeshNode {
  private final World world;
  private final String site;
  private final Host host;
  private final VirtualDisk disk;
  private final Http http;
  private final List<String> settings =
      new ArrayList<>(List.of("http.plaintext=true", "jobs.enabled=false"));
  private @Nullable Program program;
  private String pinnedId = "";

  MeshNode(World world, String site, Host host, VirtualDisk disk, Http http) {
    this.http = http;
    this.world = world;
    this.site = site;
    this.host = host;
    this.disk = disk;
  }

  public String name() {
    return host.name();
  }

  public String site() {
    return site;
  }

  public Host host() {
    return host;
  }

  public VirtualDisk disk() {
    return disk;
  }

  public Path directory() {
    return disk.root();
  }

  /** Reads the node's present id from its key. */
  public NodeId readId() throws IOException {
    return Identity.load(directory().resolve("identity/node.key")).nodeId();
  }

  public String address() {
    return world.network().address(host).getHostAddress();
  }

  /** Lets commands accept the node by an id that the mesh's first roster lacks. */
  public void pin(String id) {
    pinnedId = id;
  }

  /** The value of {@code --node} for a command that enters here. */
  public String entry() {
    return pinnedId.isEmpty() ? address() + ":8001" : "tls://" + address() + ":8001#" + pinnedId;
  }

  /** Adds a setting, as KEY=VALUE, from the next start on. */
  public void set(String setting) {
    settings.add(setting);
  }

  /** Starts the node without waiting. */
  public void start() {
    List<String> words = new ArrayList<>(List.of("up", directory().toString()));
    settings.forEach(setting -> words.addAll(List.of("--set", setting)));
    http.forget(address());
    program = new Program(world, host, words);
  }

  /** The latest run of {@code rhizome up}. */
  public Program program() {
    return Objects.requireNonNull(program, () -> name() + " was never started");
  }

  public boolean isRunning() {
    return program != null && program.process().isAlive();
  }

  /** Whether the running node has printed that it is ready. */
  public boolean isReady() {
    return isRunning() && program().out().contains("ready: ");
  }

  /** Waits until the node is ready, and returns false if it ends or the time does. */
  public boolean awaitReady(Duration limit) {
    return world.await(limit, () -> isReady() || !isRunning()) && isReady();
  }

  @Override
  public String toString() {
    return name();
  }
}
