// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import io.rhizome.node.base.config.EngineEntry;
import io.rhizome.node.engines.http.EngineAddress;
import io.rhizome.node.engines.http.EngineHosts;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The engines of this node: those of its settings, those that operators attached, and those that it
 * found. Thread-safe. The synchronized methods block; the others take no lock.
 */
final class EngineStore {
  private final EngineFile file;
  private final EngineHosts hosts;
  private final List<EngineSettings> configured;
  private volatile List<AttachedEngine> engines = List.of();

  /** The engines that were detached or replaced, until their last request ends. */
  private final List<AttachedEngine> leaving = new CopyOnWriteArrayList<>();

  /** The engines that the search found. They are not stored, because each start searches again. */
  private final Set<AttachedEngine> found = new HashSet<>();

  /**
   * The ports of this machine at which an operator has ever attached or detached an engine. The
   * search skips them, because it would offer all models of that engine.
   */
  private final SortedSet<Integer> manualPorts = new TreeSet<>();

  /** True if the file was lost, so that any port may have been a manual one. */
  private final boolean manualPortsLost;

  private volatile boolean preferred;

  EngineStore(
      List<EngineEntry> entries,
      EngineFile file,
      EngineHosts hosts,
      Function<EngineSettings, AttachedEngine> newEngine) {
    this.file = file;
    this.hosts = hosts;
    this.configured = entries.stream().map(EngineSettings::of).toList();
    EngineFile.Content stored = file.read();
    this.manualPortsLost = file.isLost();
    manualPorts.addAll(stored.manualPorts());
    preferred = stored.preferred();
    Stream.concat(
            configured.stream().filter(settings -> !includes(stored.engines(), settings.address())),
            stored.engines().stream())
        .forEach(settings -> engines = with(engines, newEngine.apply(settings)));
  }

  List<AttachedEngine> engines() {
    return engines;
  }

  /** Returns the attached engines, and the former ones that still have requests. */
  List<AttachedEngine> watched() {
    leaving.removeIf(AttachedEngine::isIdle);
    return leaving.isEmpty() ? engines : Stream.concat(engines.stream(), leaving.stream()).toList();
  }

  boolean isConfigured(AttachedEngine engine) {
    return configured.contains(engine.settings);
  }

  /** Stores an operator's engine, in place of the same one under any spelling of its address. */
  synchronized void add(AttachedEngine engine) throws IOException {
    EngineAddress address = engine.settings.address();
    replaceEngines(with(without(address), engine), address);
  }

  /** Removes an engine under all spellings of its address, until an operator adds it again. */
  synchronized void remove(EngineAddress address) throws EngineException, IOException {
    if (includes(configured, address)) {
      throw new EngineException(
          address + " is in the setting 'engines': remove it there and restart the node");
    }
    List<AttachedEngine> others = without(address);
    if (others.size() == engines.size()) {
      throw new EngineException(
          "no engine is attached here as %s; `rhizome engine ls` lists them".formatted(address));
    }
    replaceEngines(others, address);
  }

  /** Returns those of the loopback ports at which the search may attach an engine. */
  synchronized List<Integer> searchable(List<Integer> ports) {
    if (manualPortsLost) {
      manualPorts.addAll(ports);
    }
    return ports.stream()
        .filter(port ->
            !manualPorts.contains(port) && addressesAt(port).noneMatch(hosts::isOnThisMachine))
        .toList();
  }

  /** Adds an engine that the search found, unless an operator has decided about its port. */
  synchronized boolean addFound(AttachedEngine engine) {
    int port = engine.settings.address().port();
    // An engine of the settings or the file may have this port under another host name.
    if (addressesAt(port).anyMatch(hosts::leadsToThisMachine)) {
      manualPorts.add(port);
    }
    if (manualPorts.contains(port)) {
      return false;
    }
    found.add(engine);
    engines = with(engines, engine);
    return true;
  }

  private Stream<EngineAddress> addressesAt(int port) {
    return engines.stream()
        .map(engine -> engine.settings.address())
        .filter(address -> address.port() == port);
  }

  private boolean includes(List<EngineSettings> all, EngineAddress address) {
    return all.stream().anyMatch(settings -> hosts.isSameEngine(settings.address(), address));
  }

  private static List<AttachedEngine> with(List<AttachedEngine> others, AttachedEngine engine) {
    EngineAddress address = engine.settings.address();
    return Stream.concat(
            others.stream().filter(other -> !other.settings.address().equals(address)),
            Stream.of(engine))
        .toList();
  }

  private List<AttachedEngine> without(EngineAddress address) {
    return engines.stream()
        .filter(engine -> !hosts.isSameEngine(engine.settings.address(), address))
        .toList();
  }

  /** Writes the file first, so that a change that cannot be stored has no effect. */
  private void replaceEngines(List<AttachedEngine> wanted, EngineAddress changed)
      throws IOException {
    SortedSet<Integer> ports = new TreeSet<>(manualPorts);
    if (hosts.leadsToThisMachine(changed)) {
      ports.add(changed.port());
    }
    List<AttachedEngine> next =
        wanted.stream()
            .filter(engine ->
                !found.contains(engine) || !ports.contains(engine.settings.address().port()))
            .toList();
    write(next, ports, preferred);
    manualPorts.addAll(ports);
    found.retainAll(next);
    engines.stream().filter(engine -> !next.contains(engine)).forEach(leaving::add);
    engines = next;
  }

  boolean isPreferred() {
    return preferred;
  }

  /** Stores whether this machine answers whenever it is free. */
  synchronized void prefer(boolean wanted) throws IOException {
    write(engines, manualPorts, wanted);
    preferred = wanted;
  }

  private void write(List<AttachedEngine> all, SortedSet<Integer> ports, boolean prefer)
      throws IOException {
    List<EngineSettings> stored =
        all.stream()
            .filter(engine -> !found.contains(engine) && !isConfigured(engine))
            .map(engine -> engine.settings)
            .toList();
    file.write(new EngineFile.Content(stored, List.copyOf(ports), prefer));
  }
}
